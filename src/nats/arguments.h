// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

// Splits the command line of nats-server into flags. No I/O.
// Source: nats-server server/opts.go, ConfigureOptions
namespace nats {

struct Argument {
  std::string name = {};  // without dashes; empty for a positional argument
  std::string value = {};
  std::vector<std::string> words = {};  // as they were written

  bool is_config() const { return name == "c" || name == "config"; }
};

// Accepts one or two dashes, and both "-p 4222" and "-p=4222".
std::vector<Argument> parse_arguments(const std::vector<std::string>& args);

// Returns the value of the last flag that has one of these names, or an empty string.
std::string find_flag_value(const std::vector<std::string>& args,
                            const std::vector<std::string>& names);

// Returns whether any nats-server up to 2.15 has a flag of this name, which has no dashes.
bool is_server_flag(const std::string& name);

}  // namespace nats
