// SPDX-License-Identifier: Apache-2.0
#include "cluster/affected_groups.h"

#include "cluster/offline_peers.h"

#include <algorithm>

namespace cluster {

bool is_peer_of(const RaftGroupView& group, const std::string& server) {
  return std::ranges::any_of(group.replicas, [&](const GroupReplica& replica) {
    return replica.node == server || std::ranges::any_of(replica.replicas(), [&](const auto& peer) {
             return is_peer(peer, server);
           });
  });
}

std::vector<const RaftGroupView*> streams_on(const RaftGroups& groups, const std::string& server) {
  std::set<std::string> keys;
  for (const auto& [key, group] : groups) {
    if (is_peer_of(group, server)) keys.insert(group.stream_key());
  }
  std::vector<const RaftGroupView*> streams;
  for (const auto& key : keys)
    streams.push_back(&groups.at(key));
  return streams;
}

std::vector<std::string> groups_without_quorum(const Snapshot& now,
                                               const std::set<std::string>& servers) {
  std::vector<std::string> names;
  const auto loses_quorum = [](std::ptrdiff_t size, std::ptrdiff_t lost) {
    return size > 2 && 2 * (size - lost) <= size;
  };

  std::map<std::string, std::ptrdiff_t> lost_by_domain;
  for (const auto& server : servers) {
    const auto* sample = now.find(server);
    if (!sample || !sample->jetstream || !sample->jetstream->jsz.meta_cluster) continue;
    const auto size = sample->jetstream->jsz.meta_cluster->cluster_size;
    if (loses_quorum(size, ++lost_by_domain[domain_of(*sample)])) names = {"the meta group"};
  }

  for (const auto& [key, group] : raft_groups(now)) {
    const auto lost = std::ranges::count_if(
        group.replicas, [&](const GroupReplica& one) { return servers.contains(one.node); });
    if (loses_quorum(group.expected_replicas(), lost)) names.push_back(group.name());
  }
  return names;
}

}  // namespace cluster
