// SPDX-License-Identifier: Apache-2.0
#include "base/surroundings.h"

#include <algorithm>
#include <cctype>

namespace base {

Command operator_command(const std::string& text, Command options) {
  options.argv = {"/bin/sh", "-c", text};
  if (const auto surroundings = ScopedEntry<Surroundings>::newest();
      surroundings && surroundings->command_variables) {
    const auto variables = surroundings->command_variables();
    options.environment.insert(options.environment.begin(), variables.begin(), variables.end());
  }
  return options;
}

std::set<std::string> variables_named_in(std::string_view text) {
  const auto is_of_name = [](unsigned char c) { return std::isalnum(c) != 0 || c == '_'; };
  std::set<std::string> names;
  for (auto at = text.find('$'); at != std::string_view::npos; at = text.find('$')) {
    text.remove_prefix(at + 1);
    if (text.starts_with('$')) {  // the PID in a shell, and a literal "$" in Compose
      text.remove_prefix(1);
      continue;
    }
    if (text.starts_with('{')) text.remove_prefix(1);
    const std::string name(text.begin(), std::ranges::find_if_not(text, is_of_name));
    if (!name.empty() && std::isdigit(static_cast<unsigned char>(name.front())) == 0)
      names.insert(name);
  }
  return names;
}

}  // namespace base
