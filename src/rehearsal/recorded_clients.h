// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "config/server_config.h"
#include "nats/monitoring.h"

#include <vector>

// Who is connected to a cluster, as far as a config change can affect them. No I/O.
namespace rehearsal {

// Returns one entry for each user, account and listener of `clients`, with the name of one of its
// applications and up to 200 subscriptions. Addresses and generated parts of names and subjects are
// left out, so that the result rarely changes.
//
// A server may report a token or a JWT's key as the user. Clients are therefore omitted unless
// `config` names their user, or accepts them without credentials.
std::vector<nats::ConnInfo> summarize_clients(const std::vector<nats::ConnInfo>& clients,
                                              const config::ServerConfig& config);

base::Json clients_to_json(const std::vector<nats::ConnInfo>& clients);
std::vector<nats::ConnInfo> clients_from_json(const base::Json& json);

}  // namespace rehearsal
