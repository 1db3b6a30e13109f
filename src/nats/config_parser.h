// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/files.h"
#include "base/result.h"
#include "nats/config_value.h"

#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

// Parser for nats-server configuration files: maps, lists, units, comments, JSON, includes and
// variables.
//
//   listen: 127.0.0.1:4222            # '=', ':' or a space
//   cluster { name: orders, include "routes.conf" }
//   PASS: $NATS_PASS                  // a previous key or an environment variable
//   authorization { user: a, password: $PASS }
//
// Stops at the first error and reports it with nats-server's text. Does not check whether keys are
// known; the consumer of the tree does (broker/server/options_reader.h).
// Source: nats-server conf/parse.go; docs.nats.io/running-a-nats-service/configuration
namespace nats {

using Environment = std::function<std::optional<std::string>(const std::string&)>;

// Returns a function that looks up this process's environment variables.
Environment process_environment();

// Reads and parses a config file. Include paths are relative to the file that contains the
// `include` directive.
base::Result<ConfigValue> read_config(const std::filesystem::path& file,
                                      const Environment& environment = process_environment());

// Callback that returns the contents of a file, which may be on a remote host.
using ReadText = std::function<base::Result<std::string>(const std::filesystem::path&)>;

// Parses `text` as the contents of `file`. The path appears in error messages, and includes are
// resolved relative to its directory.
base::Result<ConfigValue> parse_config(std::string_view text,
                                       const std::filesystem::path& file,
                                       const Environment& environment = process_environment(),
                                       const ReadText& read = base::read_file);

}  // namespace nats
