// SPDX-License-Identifier: Apache-2.0
#include "plan/source.h"

#include "base/printable.h"

namespace plan {

std::string Source::text(const base::Yaml& yaml) const {
  return expanded(yaml.text(), yaml);
}

std::string Source::expanded(const std::string& text, const base::Yaml& yaml) const {
  auto result = expand(text, variables);
  // Only expanded text is checked here; the original text was checked by the YAML reader.
  const bool is_new = result && *result != text;
  if (is_new && (base::printable(*result) != *result || result->find('\n') != std::string::npos))
    yaml.add_problem("the value of a variable contains line breaks or other control characters");
  if (result) return *std::move(result);
  yaml.add_problem(result.error().what);
  return text;
}

}  // namespace plan
