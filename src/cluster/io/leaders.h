// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/io/jetstream_api.h"
#include "cluster/io/poller.h"
#include "cluster/raft_groups.h"
#include "plan/plan.h"

#include <string>
#include <vector>

// Finds the leaders of JetStream groups, and the API with which they can be moved.
namespace cluster {

// The leaders of all groups with more than one replica.
struct LeaderOverview {
  Snapshot snapshot;  // `groups` points into it
  RaftGroups groups;

  std::vector<std::string> led_by(const std::string& node) const;  // group keys
};

LeaderOverview find_leaders(Poller& poller);

// The temporary node has no JetStream, and reaches the domain of its cluster's members.
bool is_domain_of_temp_node(const plan::Plan& plan,
                            const Snapshot& snapshot,
                            const std::string& domain);

// Returns access to the streams of every account in the JetStream domain, if the temporary node
// gives it. Otherwise connects to a member of the domain, with the credentials of
// the plan's `auth`.
base::Result<JetStreamApi> open_api(const plan::Plan& plan,
                                    const Poller& poller,
                                    const Snapshot& snapshot,
                                    const std::string& domain);

// "12 streams and 3 consumers"
std::string count_of_groups(const LeaderOverview& leaders, const std::vector<std::string>& keys);

}  // namespace cluster
