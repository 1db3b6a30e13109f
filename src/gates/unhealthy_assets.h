// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"
#include "findings/acceptances.h"
#include "nats/monitoring.h"

#include <map>
#include <string>
#include <vector>

namespace gates {

// Reported when the servers cannot load an account that has streams. The account is identified as
// in /healthz, which uses the public key in operator mode.
extern const findings::Kind kAccountUnhealthy;

// Maps an account ID from /healthz to its name in /jsz. Returns `account` unchanged if no server
// lists it.
std::string name_of_account(const std::string& account, const cluster::Snapshot& now);

// Returns whether the server is healthy, ignoring errors about individual accounts, streams or
// consumers.
bool serves_clients(const nats::Healthz& health);

// Returns a copy of `health`, omitting errors for the accounts, streams and consumers that the
// operator has allowed to be unhealthy.
nats::Healthz without_accepted(nats::Healthz health, const findings::Acceptances& accepted);

// Returns whether the finding reports an unhealthy or damaged stream, consumer or account.
bool is_about_stream_health(const findings::Finding& finding);

// Adds the unhealthy and damaged streams in `found` that do not block the run to the `accepted`
// risks, including those of an unhealthy account. Health gates tolerate only these streams, so one
// that becomes unhealthy later still stops the run.
void tolerate_unhealthy_streams(findings::Acceptances& accepted,
                                const findings::Findings& found,
                                const cluster::Snapshot& now);

// Returns whether all `assets` are streams or consumers that were only just created.
bool are_forming(const std::vector<std::string>& assets, const cluster::Sample& sample);

// Returns whether a server may stop although some of its peers are not ready: accepted unhealthy
// streams explain each of them, and another peer is ready. A Pod does not become ready while one of
// its streams has no leader, which may take the restart of a second replica (I39).
bool can_ignore_unready_peers(const std::map<std::string, bool>& is_peer_ready,
                              const cluster::Snapshot& now,
                              const findings::Acceptances& accepted);

}  // namespace gates
