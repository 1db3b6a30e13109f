// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/io/jetstream_api.h"
#include "cluster/io/poller.h"
#include "cluster/raft_groups.h"
#include "plan/plan.h"

#include <string>
#include <vector>

// Finds the leaders of JetStream Raft groups, and opens the API client used to move them.
namespace cluster {

// The leaders of all groups with more than one replica.
struct LeaderOverview {
  Snapshot snapshot;  // `groups` points into it
  RaftGroups groups;

  std::vector<std::string> led_by(const std::string& node) const;  // group keys
};

LeaderOverview find_leaders(Poller& poller);

// Returns whether the temporary node can reach this JetStream domain. The node does not run
// JetStream itself, so its API requests go to the domain of the cluster that it joins.
bool is_domain_of_temp_node(const plan::Plan& plan,
                            const Snapshot& snapshot,
                            const std::string& domain);

// Opens an API client for the JetStream domain. Connects to the temporary node if that node defines
// a natsctl user in every account. Otherwise connects to a server in the domain with the plan's
// `auth` credentials.
base::Result<JetStreamApi> open_api(const plan::Plan& plan,
                                    const Poller& poller,
                                    const Snapshot& snapshot,
                                    const std::string& domain);

// Returns a count such as "12 streams and 3 consumers".
std::string count_of_groups(const LeaderOverview& leaders, const std::vector<std::string>& keys);

// Returns whether the server requires credentials that the plan does not have. Optional work should
// then not connect, because each failed authentication logs an error.
bool would_reject_natsctl(const plan::Plan& plan, const Sample& sample);

}  // namespace cluster
