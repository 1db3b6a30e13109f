// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "gates/jetstream_context.h"

#include <string>
#include <vector>

// Detects data loss by comparing JetStream state just before a server stops with the state after it
// restarts.
//
// Missing data is lost unless the stream's limits, its acks, or a request for that stream explain
// it. The API advisories show those requests (cluster/removal_log.h). Where natsctl cannot receive
// them, it has only indirect evidence:
// - Applications were seen removing the same kind of data earlier in the run.
// - R1 data was still there when its server had recovered, so a running server removed it.
// - Replicated data is also gone from servers that kept running, and a request has been handled. If
//   any client was connected, the restarted server may have handled one while shutting down.
//   streams-caught-up detects a single diverged replica.
namespace gates {

struct RestartLoss {
  std::string key;         // key in cluster::RaftGroups
  std::string what;        // "stream APP/ORDERS is missing 823 of its 2000 messages"
  bool is_certain = true;  // false while the advisory of a request may still be on its way
};

// Returns the data that `node` lost in its restart, excluding losses covered by an accepted risk.
// Empty if the run has not restarted the node or the server is still starting.
std::vector<RestartLoss> find_restart_losses(const GateContext& context,
                                             const JetStreamContext& jetstream,
                                             const std::string& node);

}  // namespace gates
