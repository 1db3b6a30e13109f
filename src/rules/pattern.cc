// SPDX-License-Identifier: Apache-2.0
#include "rules/pattern.h"

#include "base/text.h"

#include <algorithm>

namespace rules {

namespace {

using base::Json;

bool matches_word(const Json& value, std::string_view word) {
  if (word.starts_with('!')) return !matches_word(value, word.substr(1));
  if (word == "set") return !value.is_null();
  if (word.starts_with('>') && word.size() > 1) {
    const auto limit = base::parse_int(word.substr(1));
    const auto amount = value.is_array() ? std::ssize(value.items()) : value.integer();
    return limit && amount > *limit;
  }
  if (value.is_array()) {
    return std::ranges::any_of(value.items(),
                               [&](const Json& item) { return matches_word(item, word); });
  }
  const auto text = value.is_text() ? value.text() : value.dump();
  if (word.starts_with('~')) return text.contains(word.substr(1));
  return word.starts_with('^') ? text.starts_with(word.substr(1)) : text == word;
}

bool matches_at(const Json& value, std::string_view path, const Json& pattern) {
  if (path.empty()) return matches_pattern(value, pattern);
  if (value.is_array()) {
    return std::ranges::any_of(value.items(),
                               [&](const Json& item) { return matches_at(item, path, pattern); });
  }
  const auto key = path.substr(0, path.find('.'));
  const auto rest = path.substr(std::min(path.size(), key.size() + 1));
  if (key != "*") return matches_at(value[key], rest, pattern);
  return std::ranges::any_of(
      value.fields(), [&](const auto& field) { return matches_at(field.second, rest, pattern); });
}

}  // namespace

bool matches_pattern(const Json& value, const Json& pattern) {
  if (pattern.is_array()) {
    return std::ranges::any_of(pattern.items(),
                               [&](const Json& one) { return matches_pattern(value, one); });
  }
  if (!pattern.is_object()) return matches_word(value, pattern.text());
  if (value.is_array()) {
    return std::ranges::any_of(value.items(),
                               [&](const Json& item) { return matches_pattern(item, pattern); });
  }
  return std::ranges::all_of(pattern.fields(), [&](const auto& field) {
    return matches_at(value, field.first, field.second);
  });
}

std::vector<std::string> find_unknown_operators(const Json& pattern) {
  std::vector<std::string> words;
  const auto word = pattern.text();
  if (word.find_first_of("<=?@%&|") == (word.starts_with('!') ? 1U : 0U) || word.starts_with(">="))
    words.push_back(word);
  for (const auto& item : pattern.items())
    words.append_range(find_unknown_operators(item));
  for (const auto& [key, value] : pattern.fields())
    words.append_range(find_unknown_operators(value));
  return words;
}

Json settings_of(const nats::ConfigValue& config) {
  using ValueKind = nats::ConfigValue::Kind;
  if (config.is(ValueKind::integer)) return config.as_integer();
  if (config.is(ValueKind::real)) return config.as_real();
  if (config.is(ValueKind::boolean)) return config.as_boolean();
  if (config.is(ValueKind::list)) {
    Json::Array items;
    for (const auto& item : config.items())
      items.push_back(settings_of(item));
    return items;
  }
  if (!config.is(ValueKind::map)) return config.as_text();
  auto settings = Json::object();
  for (const auto& field : config.fields())
    settings.set(base::lower(field.key), settings_of(field.value));
  return settings;
}

}  // namespace rules
