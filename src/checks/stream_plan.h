// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "checks/check.h"
#include "cluster/io/stream_access.h"
#include "cluster/raft_groups.h"
#include "plan/cluster_view.h"

#include <map>
#include <optional>
#include <string>

// What a run will do with servers and streams, as far as several checks need to know.
namespace checks {

// Returns whether the run stops this node: it is one of the input's, and does not run the plan's
// release yet or the playbook restarts it anyway.
bool is_restarted(const Input& input, const std::string& node);

// Returns whether the temporary node will give access to every account.
bool gets_access(const Input& input);

// Predicts the run's access to the JetStream API. Access through the temporary node is taken for
// granted, since the run verifies it when the node has joined.
class PlannedAccess {
 public:
  explicit PlannedAccess(const Input& input);

  // Returns why the run will have no access to the group; empty if it will.
  std::string obstacle(const cluster::RaftGroupView& group);

 private:
  const Input& input_;
  std::optional<cluster::StreamAccess> access_;
};

// The streams and consumers to which the plan wants to add replicas.
struct PlannedReplicas {
  std::map<std::string, std::string> obstacles;  // by key of cluster::RaftGroups; empty: none
  plan::Replication total;                       // of those without an obstacle

  // Returns why the group does not get them; empty if it does; nothing if the plan does not want
  // that. A consumer follows its stream.
  std::optional<std::string> obstacle_of(const std::string& key,
                                         const cluster::RaftGroupView& group) const;
};

PlannedReplicas planned_replicas(const Input& input);

}  // namespace checks
