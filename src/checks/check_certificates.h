// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "checks/preflight.h"
#include "net/certificate.h"
#include "platform/executor.h"

namespace checks {

// Reports certificates and authorities on disk with which new connections would fail, and changed ones
// for which that is unknown. No gate notices them after a reload, because open connections stay open.
// Starts TLS handshakes with the server: on its client port, and on the ports whose files have changed.
std::vector<Finding> check_certificates(const plan::Plan& plan,
                                        const plan::Node& node,
                                        platform::Executor& executor,
                                        const nats::Varz& varz,
                                        const nats::ConfigValue& config);

// Returns the files of the certificates in a tls block: `cert_file`, or those of `certs`.
std::vector<std::string> certificate_files(const nats::ConfigValue& tls);

// Returns how a listener for clients or leaf nodes with this tls block starts the handshake.
net::Handshake client_handshake(const nats::ConfigValue& tls);

}  // namespace checks
