// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/problem.h"

#include <string>

namespace base {

// What a YAML text must satisfy besides the syntax and the limits.
enum class YamlRules {
  foreign,  // nothing, because the file belongs to another program
  saved,    // no tags, which natsctl would ignore
  typed,    // no tags, and no typing mistakes that happen to be valid YAML
};

// Checks the text without building its tree, in linear time and space. If there are no problems,
// yaml-cpp can load the text, and a walk through its aliases stays within limits.h.
Problems check_yaml_syntax(const std::string& file, const std::string& text, YamlRules rules);

inline constexpr std::size_t kMaxProblemsPerFile = 100;

}  // namespace base
