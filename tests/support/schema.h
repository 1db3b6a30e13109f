// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "base/yaml.h"

#include <string>

#include <fmt/format.h>

// The subset of JSON Schema that natsctl's schemas use.
namespace support {

// Converts YAML to JSON like an editor: unquoted integers are numbers, all other scalars strings.
inline base::Json to_json(const base::Yaml& yaml) {
  using Kind = base::Yaml::Kind;
  if (yaml.kind() == Kind::map) {
    auto map = base::Json::object();
    for (const auto& [key, field] : yaml.fields())
      map.set(key, to_json(field));
    return map;
  }
  if (yaml.kind() == Kind::list) {
    auto list = base::Json::array();
    for (const auto& item : yaml.items())
      list.push(to_json(item));
    return list;
  }
  if (yaml.kind() != Kind::scalar) return {};
  return yaml.text();
}

inline base::Json json_of_yaml(const std::string& text) {
  base::Problems problems;
  return to_json(base::Yaml::read("text", text, problems));
}

namespace internal {

inline bool is_of_type(const std::string& type, const base::Json& value) {
  if (type == "object") return value.is_object();
  if (type == "array") return value.is_array();
  // All scalars were parsed as strings; the reader determines their type.
  return value.is_text();
}

inline std::string check(const base::Json& root,
                         const base::Json& schema,
                         const base::Json& value,
                         const std::string& path);

inline std::string check_fields(const base::Json& root,
                                const base::Json& schema,
                                const base::Json& value,
                                const std::string& path) {
  std::string reported;
  for (const auto& name : schema["required"].texts()) {
    if (value.find(name) == nullptr) reported += fmt::format("{}: no key {}\n", path, name);
  }
  for (const auto& [key, field] : value.fields()) {
    const auto inner = path.empty() ? key : path + "." + key;
    const auto& rest = schema["additionalProperties"];
    if (const auto* known = schema["properties"].find(key)) {
      reported += check(root, *known, field, inner);
    } else if (rest.is_object()) {
      reported += check(root, rest, field, inner);
    } else {
      reported += fmt::format("{}: unknown key {}\n", path, key);
    }
  }
  return reported;
}

inline std::string check(const base::Json& root,
                         const base::Json& schema,
                         const base::Json& value,
                         const std::string& path) {
  if (schema.is_object() && schema.fields().empty()) return "";  // accepts everything
  if (schema.find("$ref") != nullptr) return check(root, root["$defs"]["step"], value, path);
  if (const auto* any = schema.find("anyOf")) {
    std::string reported;
    for (const auto& one : any->items()) {
      const auto errors = check(root, one, value, path);
      if (errors.empty()) return "";
      reported += errors;
    }
    return reported;
  }
  if (const auto* expected = schema.find("const"); expected != nullptr && *expected != value)
    return path + ": other value\n";
  if (const auto* words = schema.find("enum")) {
    for (const auto& word : words->items()) {
      if (word == value) return "";
    }
    return fmt::format("{}: {} is none of the words\n", path, value.dump());
  }
  const auto type = schema["type"].text();
  if (!type.empty() && !is_of_type(type, value)) return fmt::format("{}: no {}\n", path, type);
  std::string reported;
  if (value.is_object()) reported += check_fields(root, schema, value, path);
  for (std::size_t i = 0; i < value.items().size(); ++i) {
    reported += check(root, schema["items"], value.items()[i], fmt::format("{}[{}]", path, i));
  }
  return reported;
}

}  // namespace internal

// Returns the violations of the schema, one per line.
inline std::string errors(const base::Json& schema, const base::Json& value) {
  return internal::check(schema, schema, value, "");
}

}  // namespace support
