// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"
#include "actions/common/best_effort.h"
#include "canary/observer.h"

#include <functional>
#include <set>
#include <string>

namespace actions {

// Gives the analysis the message counts of all connections, unless the cluster is so large that only the
// step analyze-canary should list them. Call it between steps.
void record_client_traffic(canary::Observer& observer, const cluster::Poller& poller);

// Watches the traffic for a moment, if there is any. A reload has no health gate before its first
// change, during which the analysis could learn what flows.
base::Result<void> learn_traffic(canary::Observer& observer, cluster::Poller& poller);

// Returns whether the group has a leader that natsctl may move. Some upgrade paths require a work queue's
// leader to be upgraded; see lead_work_queues.cc.
bool is_movable(const plan::Plan& plan,
                const cluster::RaftGroupView& group,
                const cluster::Snapshot& now);

// Observes the traffic during the step analyze-canary, and moves it between canaries and old servers.
class CanaryTraffic {
 public:
  // Context::canary must be set.
  explicit CanaryTraffic(Context& context)
      : context_(context), observer_(*context.canary), analysis_(observer_.analysis) {}

  // Polls the cluster, and updates the analysis.
  void update();

  // Updates the analysis for as long as `condition` holds, which may modify `wait`. A timeout is no error.
  base::Result<void> wait_while(const base::Wait& wait, const std::function<bool()>& condition);

  // Returns a server on that side that hosts a replica; empty if none does.
  std::string find_replica(const cluster::RaftGroupView& group, canary::Side side) const;

  // Moves the leaders of these groups, and optionally the meta leader, to `side`. Best effort. Returns
  // the groups that were led by the other side, and have a replica on this one.
  base::Result<GroupKeys> move_leaders(const GroupKeys& keys,
                                       canary::Side side,
                                       bool with_meta_leader = false);

  // Disconnects the clients with these names (cluster::instance_name()) until they have reconnected to
  // `side`. Best effort, since clients choose their server. Returns whether any was disconnected.
  base::Result<bool> move_clients(const std::set<std::string>& instances, canary::Side side);

 private:
  bool is_on(canary::Side side, const std::string& node) const {
    return analysis_.is_canary(node) == (side == canary::Side::canary);
  }

  Context& context_;
  canary::Observer& observer_;
  canary::Analysis& analysis_;
};

// An MQTT client may reconnect without its subscriptions, and other clients need the auth callout service.
bool may_disconnect_for_test(const nats::ConnInfo& client);

}  // namespace actions
