// SPDX-License-Identifier: Apache-2.0
#include "plan/source.h"

#include "base/limits.h"
#include "base/printable.h"
#include "base/values.h"

namespace plan {

std::string Source::text(const base::Yaml& yaml) {
  const auto scalar = expanded(yaml);
  return scalar ? scalar.text() : yaml.unchecked_text();
}

base::Yaml Source::expanded(const base::Yaml& yaml) {
  if (is_past_limit()) return {};
  const bool is_scalar = yaml.kind() == base::Yaml::Kind::scalar;
  const auto text = is_scalar ? yaml.unchecked_text() : "";
  const auto result = expand(text, variables);
  ++expanded_values;
  expanded_bytes += result ? result->size() : text.size();
  if (is_past_limit()) {
    const bool has_too_many = expanded_values > base::limits::kYamlValues.value;
    yaml.add_problem("the file exceeds " +
                     (has_too_many ? base::limits::kYamlValues : base::limits::kYamlText).text());
    return {};
  }

  if (!result) {
    yaml.add_problem(result.error().what);
    return {};
  }
  if (*result == text) return yaml;
  if (base::printable_line(*result).size() - result->size() >
      base::printable_line(text).size() - text.size()) {
    yaml.add_problem("the value of a variable contains line breaks or other control characters");
    return {};
  }
  return yaml.with_text(*result);
}

std::vector<base::Yaml> Source::list(const base::Yaml& yaml) {
  std::vector<base::Yaml> items;
  if (yaml.kind() == base::Yaml::Kind::scalar) {
    for (const auto& text : base::read_list(expanded(yaml).text()))
      items.push_back(yaml.with_text(text));
    return items;
  }
  for (const auto& item : yaml.items()) {
    if (auto value = expanded(item)) items.push_back(std::move(value));
  }
  return items;
}

bool Source::is_past_limit() const {
  return expanded_values > base::limits::kYamlValues.value ||
         expanded_bytes > base::limits::kYamlText.value;
}

}  // namespace plan
