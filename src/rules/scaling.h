// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nats/jetstream.h"
#include "rules/behavior.h"

#include <string>
#include <vector>

// Decides whether nats-server can change a replica count safely. Whether the new replicas fit is
// another question; see cluster/placement.h.
namespace rules {

// A change of a replica count.
struct Scaling {
  Versions running;     // on the JetStream servers
  Versions later = {};  // those that an upgrade or a rollback may add while the new count holds

  // Each replica's report of the stream. If there is none, the question is about any stream.
  std::vector<const nats::StreamDetail*> stream = {};
  const nats::ConsumerDetail* consumer = nullptr;  // set if only that is scaled
  int replicas = 0;                                // before scaling up

  bool is_temporary = false;     // the stream is scaled up and down again while it is in use
  bool is_avoidable = false;     // its data would survive a restart without scaling
  bool is_amid_rollout = false;  // any mix of `running` and `later` may be running by then
};

// Returns why the change is unsafe, or an empty string if it is safe.
std::string find_scaling_obstacle(const Scaling& scaling);

// The obstacle that only `is_avoidable` causes. It takes precedence over all others.
std::string data_loss_obstacle();

}  // namespace rules
