// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "checks/check.h"
#include "cluster/io/stream_access.h"
#include "cluster/raft_groups.h"
#include "plan/cluster_view.h"

#include <map>
#include <optional>
#include <string>

// Helpers that predict what a run will do to servers and streams. Shared by several checks.
namespace checks {

// Returns whether the run will restart this node. True if the node is in `input.nodes` and either
// is not on the target version yet or is restarted by the playbook regardless.
bool is_restarted(const Input& input, const std::string& node);

// Returns whether natsctl will have access to every account through the temporary node.
bool gets_access(const Input& input);

// Predicts whether the run will have access to the JetStream API. Access through the temporary node
// is assumed to work, because the run verifies it once that node has joined.
class PlannedAccess {
 public:
  explicit PlannedAccess(const Input& input);

  // Returns the reason the run will be unable to access the group, or an empty string if it can.
  std::string obstacle(const cluster::RaftGroupView& group);

 private:
  const Input& input_;
  std::optional<cluster::StreamAccess> access_;
};

// The streams and consumers that the plan selects for scaling up.
struct PlannedReplicas {
  std::map<std::string, std::string> obstacles;  // by Raft group key; empty if scalable
  plan::Replication total;                       // totals for the scalable groups

  // Returns the reason the group cannot be scaled up, an empty string if it can, or nullopt if the
  // plan does not select it. A consumer inherits the result of its stream.
  std::optional<std::string> obstacle_of(const std::string& key,
                                         const cluster::RaftGroupView& group) const;
};

PlannedReplicas planned_replicas(const Input& input);

}  // namespace checks
