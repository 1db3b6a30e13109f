// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/codec.h"

#include <functional>
#include <optional>
#include <string>
#include <vector>

// Schema of a map in plan.yaml: a table with one row per key. The same table reads the map, writes
// it and generates its JSON Schema, so the three are always consistent:
//
//   const MapSchema<Policy::Gates>& gates_map() {
//     static const MapSchema<Policy::Gates> shape{
//         key<Policy::Gates>("stable_for", &Policy::Gates::stable_for, duration_value(), "…"),
//         …
namespace plan {

enum class Need {
  optional,
  required,
  here_or_in_defaults,  // in the map itself or in `defaults`; checked by the code that merges them
};

template <class T>
struct Key {
  std::string name;
  std::string description;  // description for the schema and the documentation
  Need need = Need::optional;
  base::Json schema;
  std::function<void(T&, const base::Yaml&, Source&)> read;
  // Serializes this key's value. Returns null if the key should be omitted from the plan file.
  std::function<base::Json(const T&, const fs::path& directory)> write;
};

template <class T>
using MapSchema = std::vector<Key<T>>;

// Creates the schema row for one key. `get` is a pointer to member, or a function that returns a
// reference into a T. Optional keys are not written if they have their default value.
template <class T, class Get, class V>
Key<T> key(std::string name,
           Get get,
           Codec<V> codec,
           std::string description,
           Need need = Need::optional) {
  const auto read = codec.read;
  const auto write = codec.write;
  return {std::move(name),
          std::move(description),
          need,
          std::move(codec.schema),
          [get, read](T& value, const base::Yaml& yaml, Source& source) {
            read(std::invoke(get, value), yaml, source);
          },
          [get, write, need](const T& value, const fs::path& directory) -> base::Json {
            const T fresh{};
            if (need == Need::optional && std::invoke(get, value) == std::invoke(get, fresh))
              return nullptr;
            return write(std::invoke(get, value), directory);
          }};
}

// Flattens the schema of a nested struct, so that its keys appear directly in the YAML map of the
// enclosing type T.
template <class T, class Part, class Get>
MapSchema<T> lifted(const MapSchema<Part>& shape, Get get) {
  MapSchema<T> result;
  for (const auto& row : shape) {
    result.push_back({row.name,
                      row.description,
                      row.need,
                      row.schema,
                      [get, row](T& value, const base::Yaml& yaml, Source& source) {
                        row.read(std::invoke(get, value), yaml, source);
                      },
                      [get, row](const T& value, const fs::path& directory) {
                        return row.write(std::invoke(get, value), directory);
                      }});
  }
  return result;
}

// Reads a YAML map into `value`, using the schema `shape`. Each error is recorded as a
// base::Problem with its position in the file.
template <class T>
void read_map(const MapSchema<T>& shape, T& value, const base::Yaml& yaml, Source& source) {
  base::YamlMap map(yaml);
  for (const auto& row : shape) {
    const auto field = row.need == Need::required ? map.required(row.name) : map.optional(row.name);
    // A list whose items are commented out keeps its default, whereas [] may turn a safeguard off.
    if (!field || (field.kind() == base::Yaml::Kind::null && row.schema.find("items") != nullptr))
      continue;
    const FieldScope inside(source, row.name);
    source.note(field);
    row.read(value, field, source);
  }
  map.finish();
}

template <class T>
base::Json write_map(const MapSchema<T>& shape, const T& value, const fs::path& directory) {
  auto map = base::Json::object();
  for (const auto& row : shape) {
    auto field = row.write(value, directory);
    if (!field.is_null()) map.set(row.name, std::move(field));
  }
  return map;
}

template <class T>
base::Json map_schema(const MapSchema<T>& shape) {
  auto properties = base::Json::object();
  std::vector<std::string> required;
  for (const auto& row : shape) {
    auto schema = with_other_forms(row.schema);
    schema.set("description", row.description);
    properties.set(row.name, std::move(schema));
    if (row.need == Need::required) required.push_back(row.name);
  }
  auto result = base::Json::object(
      {{"type", "object"}, {"additionalProperties", false}, {"properties", std::move(properties)}});
  if (!required.empty()) result.set("required", base::Json(required));
  return result;
}

// Returns a codec for a nested map.
template <class V>
Codec<V> map_value(const MapSchema<V>& shape) {
  return {map_schema(shape),
          [shape](V& value, const base::Yaml& yaml, Source& source) {
            read_map(shape, value, yaml, source);
          },
          [shape](const V& value, const fs::path& directory) {
            return write_map(shape, value, directory);
          }};
}

// Wraps `codec` for a value that may be absent.
template <class V>
Codec<std::optional<V>> optional_value(const Codec<V>& codec) {
  return {codec.schema,
          [codec](std::optional<V>& value, const base::Yaml& yaml, Source& source) {
            codec.read(value.emplace(), yaml, source);
          },
          [codec](const std::optional<V>& value, const fs::path& directory) -> base::Json {
            return value ? codec.write(*value, directory) : base::Json();
          }};
}

}  // namespace plan
