// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "config/server_config.h"
#include "plan/plan.h"

#include <string>
#include <vector>

// Logs in at a server's client port with the plan's TLS settings, and disconnects at once.
namespace checks {

base::Result<void> try_login(const plan::Plan& plan,
                             const plan::Node& node,
                             plan::Auth auth,
                             std::string password = {});

// Returns those of `users` whose plaintext password in `config` the server rejects. A login that
// fails for another reason, such as an unknown CA, shows nothing.
std::vector<std::string> find_rejected_users(const plan::Plan& plan,
                                             const plan::Node& node,
                                             const config::ServerConfig& config,
                                             const std::vector<std::string>& users);

}  // namespace checks
