// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"
#include "findings/acceptances.h"
#include "nats/monitoring.h"

#include <string>
#include <vector>

namespace gates {

// Reported for an account that has streams but that the servers cannot load. The finding's subject
// is the account as shown by /healthz, which is the public key in operator mode.
extern const findings::Kind kAccountUnhealthy;

// Maps an account ID from /healthz to its name in /jsz. Returns `account` unchanged if no server
// lists it.
std::string name_of_account(const std::string& account, const cluster::Snapshot& now);

// Returns the accounts, streams and consumers that make a server unhealthy: "APP", "APP/ORDERS",
// "APP/ORDERS/DUR". Empty if there are other reasons too. 2.9 reports only the first one.
std::vector<std::string> find_unhealthy_assets(const nats::Healthz& health);

// Returns whether the server is healthy, ignoring errors about individual accounts, streams or
// consumers.
bool serves_clients(const nats::Healthz& health);

// Returns `health` without the errors about accounts, streams and consumers that are accepted as
// unhealthy.
nats::Healthz without_accepted(nats::Healthz health, const findings::Acceptances& accepted);

// For each accepted kAccountUnhealthy finding in `found`, accepts that account's streams as
// unhealthy. Health gates honor only these entries, so an account that fails later still stops the
// run.
void accept_streams_of_unhealthy_accounts(findings::Acceptances& accepted,
                                          const findings::Findings& found,
                                          const cluster::Snapshot& now);

// Returns whether all `assets` are streams or consumers that were only just created.
bool are_forming(const std::vector<std::string>& assets, const cluster::Sample& sample);

// Returns a sentence on how to repair an unhealthy asset. Empty if the fix depends on the cause.
std::string repair_hint_for(const std::string& asset);

}  // namespace gates
