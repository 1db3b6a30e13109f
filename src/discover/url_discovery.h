// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "discover/discover.h"
#include "discover/server_address.h"

#include <functional>
#include <optional>
#include <string>
#include <vector>

// Finds servers by URL. Read-only and thread-safe.
namespace discover {

// Returns whether the URL is a client URL: nats:// or tls://.
bool is_client_url(const std::string& url);

// Returns the host and port of a client or monitoring URL, or nullopt if the URL is invalid.
std::optional<plan::Address> address_in(const std::string& text);

// Returns the ID that a server announces on its client or route port, or an empty string.
std::string server_id_at(const plan::Address& address);

// Inspects the server at "https://HOST:8222/PATH", "HOST:8222" or "HOST". On failure, the error
// describes what was found at the address. The code is ErrorCode::timeout if the address is
// unreachable, and ErrorCode::not_found if nothing is listening.
base::Result<DiscoveredServer> inspect_monitoring_url(const std::string& url, const Access& access);

// Returns all servers that respond to system account requests, using the first URL that accepts the
// credentials.
base::Result<std::vector<DiscoveredServer>> inspect_through_system_account(
    const std::vector<std::string>& urls, const Access& access);

// Finds the monitoring endpoint of the server listening on `address`, which can be any of the
// server's ports. For a local server, first tries every port that its process listens on. Then
// tries the monitoring port numbers that the `known` servers use. Only returns a server for which
// `matches` is true. Never sends credentials.
std::optional<DiscoveredServer> find_monitoring(
    const plan::Address& address,
    const std::vector<DiscoveredServer>& known,
    const Access& access,
    const std::function<bool(const nats::Varz&)>& matches);

}  // namespace discover
