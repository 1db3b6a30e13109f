// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "gates/jetstream_context.h"

#include <string>
#include <vector>

// Detects data loss by comparing JetStream state just before a server stops with the state after it
// restarts.
//
// Applications may delete anything at any time, so a difference counts as a loss only if no API
// request can explain it:
// - Requests for R1 data are handled only by the server that stores it. That server's first healthy
//   response shows what it recovered and how many requests it had handled by then.
// - Replicated data counts as lost only if no server has handled a request. If any client was
//   connected, the restarted server may have handled one while shutting down, so only messages in
//   streams led by other servers are compared. streams-caught-up detects a single diverged replica.
// - Requests between the last poll and the shutdown go uncounted. Data that applications were seen
//   deleting earlier in the run is therefore not compared.
namespace gates {

struct RestartLoss {
  std::string key;   // key in cluster::RaftGroups
  std::string what;  // "stream APP/ORDERS is missing 823 of its 2000 messages"
};

// Returns the data that `node` lost in its restart, excluding losses covered by an accepted risk.
// Empty if the run has not restarted the node or the server is still starting.
std::vector<RestartLoss> find_restart_losses(const GateContext& context,
                                             const JetStreamContext& jetstream,
                                             const std::string& node);

}  // namespace gates
