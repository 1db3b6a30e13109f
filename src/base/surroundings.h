// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/process.h"
#include "base/scoped_entry.h"

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

// What child processes get in place of natsctl's own working directory and variables. A run
// publishes its surroundings with a ScopedEntry, so that its commands reach the same cluster in
// whichever shell it is resumed (invariant I41). Thread-safe.
namespace base {

struct Surroundings {
  fs::path directory = {};  // empty: natsctl's own
  // These apply to every child process. A variable without a value is unset.
  std::map<std::string, std::optional<std::string>> variables = {};
  // Returns those that apply to the operator's commands only. It is called before each of them.
  std::function<std::map<std::string, std::string>()> command_variables = {};
};

// Returns the command that runs a shell command of the operator, such as a hook, on this host.
// `options` supplies all fields but `argv`.
Command operator_command(const std::string& text, Command options = {.argv = {}});

// Returns the names that follow "$" or "${" in a shell command or a Compose file. No I/O.
std::set<std::string> variables_named_in(std::string_view text);

}  // namespace base
