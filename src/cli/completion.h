// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cli/command.h"

#include <string>
#include <string_view>
#include <vector>

// Shell completion. The scripts printed by `natsctl completion` pass the command line to `natsctl
// __complete WORD...`, so every shell offers the same candidates.
namespace cli {

inline constexpr std::string_view kCompleteCommand = "__complete";

// Prints completion candidates for the last of `words`, the arguments typed so far. Each line
// contains a candidate, a tab and a description. The line ":files" tells the shell to complete file
// names as well.
void print_completions(CLI::App& app, std::vector<std::string> words);

}  // namespace cli
