// SPDX-License-Identifier: Apache-2.0
#include "config/config_digest.h"

#include "base/digest.h"
#include "base/text.h"

#include <array>
#include <charconv>
#include <map>
#include <string_view>
#include <vector>

#include <fmt/core.h>

namespace config {

namespace {

// The digest covers the exact output of Go's encoding/json, which differs from that of base::Json.
std::string go_json_string(const std::string& text) {
  constexpr std::string_view kEscaped = "\"\\\b\f\n\r\t";
  constexpr std::string_view kLetters = R"("\bfnrt)";
  std::string json = "\"";
  for (const char c : text) {
    if (const auto at = kEscaped.find(c); at != std::string_view::npos) {
      json += {'\\', kLetters[at]};
    } else if (static_cast<unsigned char>(c) < ' ' || c == '<' || c == '>' || c == '&') {
      json += fmt::format("\\u{:04x}", static_cast<int>(c));
    } else {
      json += c;
    }
  }
  json = base::replace_all(std::move(json), "\u2028", "\\u2028");
  return base::replace_all(std::move(json), "\u2029", "\\u2029") + '"';
}

// Go uses an exponent below 1e-6 and from 1e21, which no setting needs.
std::string go_json_number(double number) {
  std::array<char, 400> text{};  // enough for any double
  const auto end = std::to_chars(text.begin(), text.end(), number, std::chars_format::fixed);
  return {text.data(), end.ptr};
}

std::string go_json(const nats::ConfigValue& value) {
  using Kind = nats::ConfigValue::Kind;
  if (value.is(Kind::integer)) return std::to_string(value.as_integer());
  if (value.is(Kind::real)) return go_json_number(value.as_real());
  if (value.is(Kind::boolean)) return value.as_boolean() ? "true" : "false";
  if (value.is(Kind::text) || value.is(Kind::time)) return go_json_string(value.as_text());

  std::vector<std::string> parts;
  for (const auto& item : value.items())
    parts.push_back(go_json(item));
  if (value.is(Kind::list)) return "[" + base::join(parts, ",") + "]";

  std::map<std::string_view, const nats::ConfigField*> sorted;
  for (const auto& field : value.fields())
    sorted[field.key] = &field;
  for (const auto& [key, field] : sorted)
    parts.push_back(go_json_string(field->key) + ":" + go_json(field->value));
  return "{" + base::join(parts, ",") + "}";
}

// Like nats-server, skips the maps in lists.
void erase_variable_definitions(nats::ConfigValue& map) {
  std::erase_if(map.fields(), [](const auto& field) { return field.used_as_variable; });
  for (auto& field : map.fields())
    erase_variable_definitions(field.value);
}

}  // namespace

std::string digest_of_tree(const nats::ConfigValue& tree) {
  return "sha256:" + base::sha256(go_json(tree) + "\n");
}

bool has_digest(const nats::ConfigValue& tree, const std::string& digest) {
  if (digest_of_tree(tree) == digest) return true;
  auto settings = tree;
  erase_variable_definitions(settings);
  return digest_of_tree(settings) == digest;
}

}  // namespace config
