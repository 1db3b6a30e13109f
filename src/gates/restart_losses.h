// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "gates/jetstream_context.h"

#include <string>
#include <vector>

// Detects data loss by comparing JetStream state just before a server stops with the state after it
// restarts.
//
// Missing data stops the run unless a limit, a header, an ack or a request for that stream explains
// it. Counters show how much is gone (cluster/data_loss.h), the restarted server shows what is gone
// (cluster/store_check.h), and the API advisories show the requests (cluster/removal_log.h). Where
// natsctl may have missed a request, it has only indirect evidence:
// - The server has answered a request that natsctl did not see, and has found all of its files.
// - Applications were seen removing a similar number of messages earlier in the run.
// - R1 data was still there when its server had recovered, so a running server removed it.
// - Replicated data is also gone from servers that kept running, and a request has been handled. If
//   any client was connected, the restarted server may have handled one while shutting down.
//   streams-caught-up detects a single diverged replica.
namespace gates {

struct RestartLoss {
  enum class Kind {
    missing,  // a request that natsctl did not see may have removed the data
    lost,
    replica,  // the other replicas still have the data
  };

  std::string key;   // key in cluster::RaftGroups
  std::string what;  // "stream APP/ORDERS is missing 823 of its 2000 messages"
  Kind kind = Kind::lost;
  bool is_final = true;  // false while an advisory, or the expiry on other replicas, may still come
};

// Returns the data that `node` lost in its restart, excluding losses covered by an accepted risk.
// Those of unknown cause come first. Empty if the run has not restarted the node or the server is still starting.
std::vector<RestartLoss> find_restart_losses(const GateContext& context,
                                             const JetStreamContext& jetstream,
                                             const std::string& node);

}  // namespace gates
