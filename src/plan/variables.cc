// SPDX-License-Identifier: Apache-2.0
#include "plan/variables.h"

#include "base/limits.h"
#include "base/text.h"

#include <algorithm>

#include <fmt/format.h>

namespace plan {

namespace {

bool is_in_variable_name(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' ||
         c == '.';
}

// Returns the word in "{word}" at the start of `text`; empty if there is none.
std::string_view braced_word(std::string_view text) {
  if (!text.starts_with('{')) return {};
  const auto* end = std::find_if_not(text.begin() + 1, text.end(), is_in_variable_name);
  return end != text.end() && *end == '}' ? std::string_view(text.begin() + 1, end)
                                          : std::string_view();
}

base::Result<std::string> look_up_variable(const std::string& name, const Variables& variables) {
  const auto at = variables.values.find(name);
  if (at != variables.values.end()) return at->second;
  if (name == "release.version")
    return base::Error(
        base::ErrorCode::invalid,
        "{release.version} requires a full version in release.version, such as 2.15.4");
  std::vector<std::string> known;
  for (const auto& [word, value] : variables.values)
    known.push_back("{" + word + "}");
  return base::Error(
      base::ErrorCode::invalid,
      fmt::format(
          "unknown variable {{{}}}; known variables: {}; double the braces to use them literally",
          name,
          known.empty() ? "none" : base::join(known, ", ")));
}

}  // namespace

base::Result<std::string> expand(std::string_view text, const Variables& variables) {
  std::string result;
  // The caller reports the limit.
  while (!text.empty() && result.size() <= base::limits::kYamlText.value) {
    if (text.starts_with("$${")) {
      const auto end = std::min(text.find('}'), text.size() - 1);
      result += text.substr(1, end);
      text.remove_prefix(end + 1);
    } else if (text.starts_with("{{") && !braced_word(text.substr(1)).empty()) {
      const auto word = braced_word(text.substr(1));
      result += fmt::format("{{{}}}", word);
      text.remove_prefix(word.size() + 3);
      if (text.starts_with('}')) text.remove_prefix(1);
    } else if (text.starts_with("${") && !braced_word(text.substr(1)).empty() &&
               variables.environment) {
      const std::string name(braced_word(text.substr(1)));
      const auto value = variables.environment(name);
      if (!value) {
        return base::Error(
            base::ErrorCode::invalid,
            fmt::format("environment variable {} is not set; export it, or use a literal value",
                        name));
      }
      result += *value;
      text.remove_prefix(name.size() + 3);
    } else if (!text.starts_with("${") && !braced_word(text).empty()) {
      const std::string name(braced_word(text));
      result += TRY(look_up_variable(name, variables));
      text.remove_prefix(name.size() + 2);
    } else {
      // Skips both characters of an unexpanded "${", so that its brace is not parsed as {name}.
      const std::size_t taken =
          text.starts_with("${") ? 2 : std::min(text.find_first_of("${", 1), text.size());
      result += text.substr(0, taken);
      text.remove_prefix(taken);
    }
  }
  return result;
}

std::string escape_variables(std::string_view text) {
  std::string result;
  while (!text.empty()) {
    std::size_t taken = 1;
    if (text.starts_with("${")) {
      taken = std::min(text.find('}'), text.size() - 1) + 1;
      result += fmt::format("${}", text.substr(0, taken));
    } else if (const auto word = braced_word(text); !word.empty()) {
      taken = word.size() + 2;
      result += fmt::format("{{{}}}", text.substr(0, taken));
    } else {
      result += text.front();
    }
    text.remove_prefix(taken);
  }
  return result;
}

}  // namespace plan
