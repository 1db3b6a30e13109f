// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "gates/jetstream_context.h"

#include <string>
#include <vector>

// Compares JetStream directly before the stop of a server with what is there after its start.
//
// Applications may delete anything at any time. So a difference is a loss only if time and place rule
// them out:
// - Only its server answers requests for data with a single replica. Its first healthy response shows
//   what it has recovered, and how many requests it had answered by then.
// - Other data is lost only if no server has answered a request. If a client was connected, the stopped
//   server may have answered one at its end. Then only the messages of streams with another leader count.
//   A single replica that differs from the others is the subject of streams-caught-up.
// - Nobody counts a request between the last poll and the stop. So what applications were seen to
//   delete earlier in the run is not compared.
namespace gates {

struct RestartLoss {
  std::string key;   // in RaftGroups
  std::string what;  // "stream APP > ORDERS lacks 823 of its 2000 messages"
};

// Returns the losses of `node` that no accepted risk covers. Returns none if the run has not restarted
// it, or if it is still starting.
std::vector<RestartLoss> find_restart_losses(const GateContext& context,
                                             const JetStreamContext& jetstream,
                                             const std::string& node);

}  // namespace gates
