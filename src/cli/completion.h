// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cli/command.h"

#include <string>
#include <string_view>
#include <vector>

// Shell completion. The scripts of `natsctl completion` pass the command line to
// `natsctl __complete WORD...`, so all shells offer the same.
namespace cli {

inline constexpr std::string_view kCompleteCommand = "__complete";

// Prints the candidates for the last of `words`, which follow the program's name. Each line is a
// candidate, a tab and a description. The line ":files" asks the shell to offer files, too.
void print_completions(CLI::App& app, std::vector<std::string> words);

}  // namespace cli
