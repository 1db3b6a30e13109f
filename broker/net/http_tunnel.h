// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "base/units.h"
#include "broker/net/socket.h"

#include <optional>
#include <string>

namespace broker {

// An HTTP proxy for outgoing connections.
struct HttpProxy {
  std::string host = {};
  int port = 0;
  std::string user = {};  // empty: no authentication
  std::string password = {};
  // If unset, the timeout of the proxied connection applies.
  std::optional<base::nanoseconds> timeout = {};

  bool operator==(const HttpProxy&) const = default;
};

// Sends a CONNECT request for `target` ("host:port") to the proxy at the other end of `socket`. On
// success, the socket is connected to the target. Blocks until the proxy responds; do not call it
// on an event loop.
// Source: RFC 9110, 9.3.6; errors as in nats-server (establishHTTPProxyTunnel)
base::Result<void> open_tunnel(const Socket& socket,
                               const std::string& target,
                               const HttpProxy& proxy,
                               base::nanoseconds timeout);

}  // namespace broker
