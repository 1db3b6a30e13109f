// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

namespace CLI {  // NOLINT(readability-identifier-naming): the library's own
class App;
class Option;
}  // namespace CLI

// Help texts, which are wrapped to 80 columns, and usage errors.
namespace cli {

// Returns the text of --help for the command that `app` has parsed, or else for natsctl. It has the
// examples and the common options, and fits a terminal of 24 rows.
std::string short_help(const CLI::App& app);

// Returns the text of --help-all, which continues with all other options.
std::string full_help(const CLI::App& app);

// Returns the usage line of a command: "natsctl drain [OPTIONS] NODE [CLUSTER]".
std::string synopsis_of(const CLI::App& command);

// Returns an option as the help lists it: "-n, --namespace NAME".
std::string term_of(const CLI::Option& option);

// Returns the description of an option, with the variable that supplies its default.
std::string description_of(const CLI::Option& option);

// Returns a user-friendly message for a command line that CLI11 rejected with `error`.
std::string describe_usage_error(const CLI::App& app, const std::string& error);

}  // namespace cli
