// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nats/config_value.h"

#include <filesystem>
#include <string>
#include <vector>

// Parses nats-server command-line arguments. No I/O.
namespace config {

// A server's command line, split into the corresponding fields of plan::Node.
struct CommandLine {
  std::filesystem::path config;
  std::filesystem::path pid_file;
  std::vector<std::string> args;  // excludes the binary and the config file
};

// Parses a full command line, starting with the binary. Relative paths are resolved against
// `working_directory`.
CommandLine read_command_line(const std::vector<std::string>& command,
                              const std::filesystem::path& working_directory);

// Returns the config path given by the last -c or --config flag, or an empty string if there is
// none.
std::string find_config_argument(const std::vector<std::string>& args);

// Applies command-line flags to a config tree, overriding its values. Aliases must already be
// normalized. If a flag is repeated, the last one wins. Accepts "-p 4222" and "-p=4222". Ignores
// flags that map to no config key (-D, -l).
//
//   -p 4222 --user a --pass s --cluster nats://127.0.0.1:6222
//   port: 4222, authorization { user: a, password: s }, cluster { listen: "127.0.0.1:6222" }
//
// Source: nats-server server/opts.go, ConfigureOptions; authentication tested with 2.9.10, 2.10.27,
// 2.15.1.
void apply_arguments(nats::ConfigValue& tree, const std::vector<std::string>& args);

}  // namespace config
