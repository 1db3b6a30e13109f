// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nats/config_value.h"

#include <filesystem>
#include <string>
#include <vector>

// nats-server's command line arguments. Pure.
namespace config {

// The parts of a server's command line that belong to a plan's node.
struct CommandLine {
  std::filesystem::path config;
  std::filesystem::path pid_file;
  std::vector<std::string> args;  // without the program and the config file
};

// `command` begins with the program. Relative paths are resolved in the working directory.
CommandLine read_command_line(const std::vector<std::string>& command,
                              const std::filesystem::path& working_directory);

// Returns the file after the last -c or --config; empty if there is none.
std::string find_config_argument(const std::vector<std::string>& args);

// Applies the arguments to a tree without aliases, which they override. The last occurrence of a
// repeated flag wins. Accepts "-p 4222" and "-p=4222". Skips flags without a config key (-D, -l).
//
//   -p 4222 --user a --pass s --cluster nats://127.0.0.1:6222
//   port: 4222, authorization { user: a, password: s }, cluster { listen: "127.0.0.1:6222" }
//
// Source: nats-server server/opts.go, ConfigureOptions; logins tested with 2.9.10, 2.10.27, 2.15.1.
void apply_arguments(nats::ConfigValue& tree, const std::vector<std::string>& args);

}  // namespace config
