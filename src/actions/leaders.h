// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"
#include "cluster/jetstream_api.h"

#include <set>
#include <string>
#include <vector>

// Helpers shared by the actions that move JetStream leaders.
namespace actions {

// The leaders of all groups with more than one replica.
struct LeaderOverview {
  cluster::Snapshot snapshot;  // `groups` points into it
  cluster::RaftGroups groups;

  std::vector<std::string> led_by(const std::string& node) const;  // group keys
};

LeaderOverview find_leaders(cluster::Poller& poller);

// The temporary node has no JetStream, and reaches the domain of its cluster's members.
bool is_domain_of_temp_node(const plan::Plan& plan,
                            const cluster::Snapshot& snapshot,
                            const std::string& domain);

// Returns access to the streams of every account in the JetStream domain, if the temporary node
// gives it. Otherwise connects to a member of the domain other than `but`, with the credentials of
// the plan's `auth`.
base::Result<cluster::JetStreamApi> open_api(const plan::Plan& plan,
                                             const cluster::Poller& poller,
                                             const cluster::Snapshot& snapshot,
                                             const std::string& domain,
                                             const std::string& but = {});

// Returns whether a step-down request to the node may name the new leader. Servers before 2.11
// choose it themselves.
bool supports_placement(const cluster::Snapshot& snapshot, const std::string& node);

// "12 streams and 3 consumers"
std::string count_of_groups(const LeaderOverview& leaders, const std::vector<std::string>& keys);

}  // namespace actions
