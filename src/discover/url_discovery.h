// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "discover/discover.h"

#include <functional>
#include <optional>
#include <string>
#include <vector>

// Finds servers by their URLs. `system` may be a login of the system account, and verifies
// certificates. Read-only. Thread-safe.
namespace discover {

// Returns whether the URL is a client URL: nats:// or tls://.
bool is_client_url(const std::string& url);

// Returns the address in a client URL or a monitoring URL; nothing if it is invalid.
std::optional<plan::Address> address_in(const std::string& text);

// Inspects the server at "https://HOST:8222/PATH", "HOST:8222" or "HOST". An error says what is at
// that address instead. It has ErrorCode::timeout if this host does not reach the address, and
// ErrorCode::not_found if nothing listens there.
base::Result<DiscoveredServer> inspect_monitoring_url(const std::string& url,
                                                      const plan::Auth& system);

// Returns all servers that answer in the system account, through the first URL that accepts the login.
base::Result<std::vector<DiscoveredServer>> inspect_through_system_account(
    const std::vector<std::string>& urls, const plan::Auth& system);

// Finds the monitoring of the server that listens at `address`, on any kind of port. Looks among the
// ports of its process if that is on this host, and else where the `known` servers have theirs.
// `matches` rejects other servers. It does not log in.
std::optional<DiscoveredServer> find_monitoring(
    const plan::Address& address,
    const std::vector<DiscoveredServer>& known,
    const plan::Auth& system,
    const std::function<bool(const nats::Varz&)>& matches);

}  // namespace discover
