// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"

#include <functional>
#include <string>
#include <vector>

namespace CLI {  // NOLINT(readability-identifier-naming): the library's own
class App;
class Option;
}  // namespace CLI

// Connects the options to the readers that the plan's keys use (base/values.h, plan/values.h).
namespace cli {

// Returns the value in its normal form, or why it is invalid.
using ValueReader = std::function<base::Result<std::string>(const std::string&)>;

// Makes `reader` check and normalize the option's value, unless that is empty.
CLI::Option* with_reader(CLI::Option* option, const ValueReader& reader);

// Adds an option that takes a comma-separated list, and may be repeated. An empty list is an error.
CLI::Option* add_list_option(CLI::App& app,
                             const std::string& name,
                             std::vector<std::string>& items,
                             const std::string& description,
                             const ValueReader& read_item = nullptr);

// Gives every option of `app` and its commands the reader for its type: FILE, DIR, PATH, DURATION or
// SIZE. Call it after all options have been added.
void add_readers_by_type(CLI::App& app);

// Reads the path of a plan file, or "-" for standard input. Returns a URL unchanged.
base::Result<std::string> read_plan_argument(const std::string& text);

// Reads a path on this machine.
base::Result<std::string> read_local_path(const std::string& text);

// Rejoins each list that the shell has split at a blank, as in `--ssh h1, h2`.
std::vector<std::string> with_joined_lists(const CLI::App& app, std::vector<std::string> words);

}  // namespace cli
