// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "cluster/io/system_account.h"
#include "discover/discover.h"

#include <string>
#include <vector>

// Identifies the NATS server behind an address. `system` may be a login of the system account, and
// verifies certificates. Thread-safe.
namespace discover {

// Whether a process may get the login. See server_users() for how it is confirmed.
enum class Trust { unconfirmed, member };

// Asks the monitoring port of `node`, through its executor's tunnel if necessary.
base::Result<DiscoveredServer> ask_monitoring(const plan::Node& node, const plan::Auth& system);

// Asks the server with this name through the system account. The result has no `monitor`.
base::Result<DiscoveredServer> ask_system_account(cluster::SystemAccount& account,
                                                  const std::string& name);

// Reads the config file that a server's command line names, and applies its arguments. `listens` is any
// address of the server.
base::Result<config::ServerConfig> read_config(const platform::Installation& installation,
                                               const plan::Address& listens);

// Identifies the server by the first address that answers monitoring requests, or else by the first
// that accepts `system`, if it may get that login. Sends nothing to the ports that the server's config assigns to another
// protocol, because the server would log an error. A member of a cluster that offers neither is
// described by its client port and its config, and `is_reported_only`.
//
// Returns ErrorCode::not_found if there is no such address, and ErrorCode::timeout if the server is
// starting or stopping. Other errors say why natsctl cannot use it.
base::Result<DiscoveredServer> find_server_at(const std::vector<plan::Address>& addresses,
                                              const platform::Installation& installation,
                                              const plan::Auth& system,
                                              Trust trust);

// Finds the monitoring of the server of this host that listens at `address`, on any kind of port.
base::Result<DiscoveredServer> find_local_server(const plan::Address& address,
                                                 const plan::Auth& system,
                                                 Trust trust);

}  // namespace discover
