// SPDX-License-Identifier: Apache-2.0
#include "checks/port_in_use.h"

#include "net/listeners.h"
#include "platform/platform.h"

#include <algorithm>

namespace checks {

const findings::Kind kPortInUse(
    {.id = "port-in-use",
     .severity = findings::Severity::error,
     .why = "A server fails to start if it cannot bind one of its addresses.",
     .explanation = "natsctl checks the temporary node's addresses, and any address in a server's "
                    "config that the server is not already listening on."});

bool is_in_use(const plan::Address& address, const plan::Node& node, const platform::Facts& facts) {
  // For a remote host, only the busy ports are known, not their addresses.
  if (platform::traits_of(node.executor).is_behind_ssh)
    return std::ranges::contains(facts.busy_ports, address.port);
  const bool is_any_host =
      address.host == "0.0.0.0" || address.host == "::" || address.host == "localhost";
  return std::ranges::any_of(net::all_listeners(), [&](const net::Listener& listener) {
    return listener.port == address.port &&
           (is_any_host || listener.is_wildcard() || listener.host == address.host);
  });
}

}  // namespace checks
