// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

// Finds rejected routes in a server's log, which is the only place that shows them.
// Source: the logs of 2.9.10 and 2.12.15; nats-server server/client.go, doTLSHandshake.
namespace nats {

// Returns the last message about a route that failed over a certificate or credentials, such as
// "Route Error 'Authorization Violation'". Returns an empty string if there is none. Network errors
// do not count, even during a TLS handshake.
std::string find_route_rejection(const std::string& log);

// Counts the routes that were established and then closed by the peer. With TLS 1.3, a server whose
// client certificate is rejected sees only this, because its side of the handshake has succeeded.
int count_routes_closed_by_peer(const std::string& log);

}  // namespace nats
