// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/server_config.h"
#include "nats/config_parser.h"

#include <stdexcept>
#include <string>
#include <vector>

namespace support {

// Returns the config of a server with this file and these arguments. Throws if it is malformed.
inline config::ServerConfig server_config(const std::string& text,
                                          const std::vector<std::string>& args = {}) {
  const auto parsed = nats::parse_config(text, "test.conf");
  if (!parsed) throw std::runtime_error(parsed.error().what);
  return config::ServerConfig(*parsed, args);
}

}  // namespace support
