// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "broker/server/options.h"

#include <string>
#include <utility>
#include <vector>

// Parser for nats-server's command line, with the rules of Go's flag package: -x equals --x for
// every flag, values follow as "-f v" or "-f=v", boolean flags accept a value only with '=', and
// the first argument that is not a flag ends the flags. (CLI11 differs in each of these rules.)
// Source: pkg.go.dev/flag; nats-server main.go, server/opts.go (ConfigureOptions)
namespace broker {

struct CommandLine {
  enum class Action { serve, test_config, send_signal, show_version, show_usage, show_tls_help };

  Action action = Action::serve;
  std::string config_file = {};
  std::string signal = {};  // "ldm=1234"

  // Flags and values in the given order, for apply_flags().
  std::vector<std::pair<std::string, std::string>> flags = {};
};

// Errors: ErrorCode::invalid for an invalid flag, after which nats-server prints its usage and
// exits with 0; ErrorCode::refused for an unknown command word, after which it exits with 1.
base::Result<CommandLine> read_command_line(const std::vector<std::string>& arguments);

// Applies command-line flags to `options`. Call after reading the config file, so that flags
// override it.
base::Result<void> apply_flags(const CommandLine& line, Options& options);

// Returns the nats-server flags on the command line that this broker ignores, such as "-js", so
// that they can be reported.
std::vector<std::string> unsupported_flags(const CommandLine& line);

}  // namespace broker
