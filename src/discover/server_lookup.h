// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "cluster/io/system_account.h"
#include "discover/discover.h"
#include "discover/server_address.h"

#include <string>
#include <vector>

// Identifies the NATS server listening on an address. Thread-safe.
namespace discover {

// Whether natsctl may send credentials to a process. See server_users() for how trust is
// established.
enum class Trust { unconfirmed, member };

// Queries the monitoring port of `node`, using an ssh or Kubernetes tunnel if necessary.
base::Result<DiscoveredServer> query_monitoring(plan::Node node, const Access& access);

// Queries the named server through the system account. The result has no monitoring address.
base::Result<DiscoveredServer> query_system_account(cluster::SystemAccount& account,
                                                    const std::string& name);

// Returns a predicate such as "crashed (exit code 1): LOG LINE", or an empty string if the server's
// last exit was no crash or is unknown.
std::string describe_last_crash(const platform::Installation& installation);

// Reads the config file given on a server's command line and applies the command-line overrides.
// The `listens` argument can be any address that the server listens on.
base::Result<config::ServerConfig> read_config(const platform::Installation& installation,
                                               const plan::Address& listens);

// Identifies the server that listens on `addresses`. First tries each address as a monitoring port,
// except for ports that the config assigns to other protocols, because probing those makes the
// server log an error. Then, if `trust` allows it, tries to connect with the credentials in `access`.
// If both fail, a clustered server is identified from its INFO message and config, and is marked
// `is_reported_only`.
//
// Returns ErrorCode::not_found if no address works, and ErrorCode::timeout if the server is
// starting or stopping. Other errors explain why natsctl cannot query the server.
base::Result<DiscoveredServer> find_server_at(const std::vector<plan::Address>& addresses,
                                              const platform::Installation& installation,
                                              const Access& access,
                                              Trust trust);

// Finds the monitoring endpoint of the local server listening on `address`, which can be any of the
// server's ports.
base::Result<DiscoveredServer> find_local_server(const plan::Address& address,
                                                 const Access& access,
                                                 Trust trust);

}  // namespace discover
