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

// Returns whether the run will restart this node. A node in `input.nodes` is restarted if it is not
// on the target version yet, or if the playbook restarts servers regardless of their version.
bool is_restarted(const Input& input, const std::string& node);

// Returns whether the stream or consumer is on a standalone server, where it cannot be scaled.
bool is_standalone(const Input& input, const cluster::RaftGroupView& group);

// Returns whether natsctl will have access to every account through the temporary node.
bool has_temp_node_access(const Input& input);

// Predicts whether the run will have access to the JetStream API. Access through the temporary node
// is assumed to work, because the run verifies it once that node has joined.
class PlannedAccess {
 public:
  explicit PlannedAccess(const Input& input);

  // Returns the reason the run will be unable to access this stream or consumer, or an empty string
  // if it will have access.
  std::string obstacle(const cluster::RaftGroupView& group);

 private:
  const Input& input_;
  std::optional<cluster::StreamAccess> access_;
};

// The streams and consumers that the plan selects for extra replicas during the run, and whether
// each of them can be scaled up.
struct PlannedReplicas {
  std::map<std::string, std::string> obstacles;  // by Raft group key; empty if scalable
  plan::Replication total;                       // totals for the scalable groups

  // Returns the reason a stream or consumer cannot be scaled up, an empty string if it can, or
  // nullopt if the plan does not ask for it to be scaled up. A consumer inherits the result of its
  // stream.
  std::optional<std::string> obstacle_of(const std::string& key,
                                         const cluster::RaftGroupView& group) const;
};

PlannedReplicas planned_replicas(const Input& input);

}  // namespace checks
