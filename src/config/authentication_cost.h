// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/server_config.h"
#include "plan/plan.h"

namespace config {

// Returns whether accepting a client is expensive enough that many simultaneous reconnects can time
// out: it involves a TLS handshake, a bcrypt hash or an auth callout.
// Source: https://github.com/nats-io/nats.node/issues/533
bool has_costly_authentication(const ServerConfig& config);

// Reads the config of the plan's first server. Returns true if it is unreadable.
bool has_costly_authentication(const plan::Plan& plan);

}  // namespace config
