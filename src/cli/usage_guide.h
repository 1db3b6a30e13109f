// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

namespace cli {

// What the help of a command begins with.
struct UsageGuide {
  std::vector<std::string> examples = {};  // complete command lines
  // The arguments and options that --help lists, which may include global ones. If empty, it lists
  // all of the command's own.
  std::vector<std::string> common_options = {};
};

// Returns the guide of a command, which may be empty. An empty name stands for natsctl itself.
const UsageGuide& usage_guide(const std::string& command);

}  // namespace cli
