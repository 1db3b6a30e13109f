// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/server_config.h"

#include <string>
#include <vector>

namespace config {

// The most users as whom natsctl logs in at one server to test a config.
inline constexpr std::size_t kMaxTriedPasswords = 64;

// Returns the keys of the config, such as "accounts.APP.users.permissions", that affect applications
// and that natsctl cannot compare with a running server. Monitoring and a TLS handshake show the
// others, and a login shows whether a plaintext password is the current one. No I/O.
std::vector<std::string> hidden_settings(const ServerConfig& config);

}  // namespace config
