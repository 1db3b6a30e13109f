// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/server_config.h"
#include "net/certificate.h"
#include "plan/plan.h"

#include <optional>

namespace checks {

// Performs a TLS handshake with a listener of the node's server, which is bound to `bound`. `tls` has
// its options, if they are known. A server that requires a client certificate logs an error.
base::Result<net::ServedTls> fetch_served_tls(const plan::Node& node,
                                              config::Listener listener,
                                              const nats::HostPort& bound,
                                              const std::optional<config::TlsOptions>& tls);

}  // namespace checks
