// SPDX-License-Identifier: Apache-2.0
#include "cluster/lost_quorum.h"

#include <algorithm>
#include <map>
#include <set>

namespace cluster {

namespace {

// `active` is zero if the server has not heard from the peer since it started or lost its leader.
void add_lost_peer(LostQuorum& group, const nats::RaftPeer& peer) {
  const auto known =
      std::ranges::find(group.lost, peer.peer, [](const MetaPeer& one) { return one.peer.peer; });
  if (known == group.lost.end()) return group.lost.push_back({peer, group.domain});
  if (peer.has_name()) known->peer.name = peer.name;
  auto& active = known->peer.active;
  if (peer.active > base::nanoseconds() && (active == base::nanoseconds() || peer.active < active))
    active = peer.active;
}

// Adds one server's list. That of a new server names no lost peer, and says nothing about the group.
void add_peers(LostQuorum& group, const std::vector<nats::RaftPeer>& peers, const Snapshot& now) {
  std::vector<std::string> responding;
  for (const auto& peer : peers) {
    const auto server = std::ranges::find_if(
        now.nodes, [&](const auto& node) { return node.second.varz && is_peer(peer, node.first); });
    if (server == now.nodes.end())
      add_lost_peer(group, peer);
    else
      responding.push_back(server->first);
  }
  if (responding.size() == peers.size()) return;
  for (auto& name : responding) {
    if (!std::ranges::contains(group.survivors, name)) group.survivors.push_back(std::move(name));
  }
}

}  // namespace

std::vector<LostQuorum> find_lost_quorums(const Snapshot& now) {
  std::map<std::string, LostQuorum> by_domain;
  std::set<std::string> with_leader;
  for (const auto& [node, sample] : now.nodes) {
    if (!sample.jetstream || !sample.jetstream->jsz.meta_cluster) continue;
    const auto& meta = *sample.jetstream->jsz.meta_cluster;
    auto& group = by_domain[domain_of(sample)];
    group.domain = domain_of(sample);
    if (!meta.leader.empty()) with_leader.insert(group.domain);
    add_peers(group, meta.replicas, now);
  }

  std::vector<LostQuorum> groups;
  for (auto& [domain, group] : by_domain) {
    if (!with_leader.contains(domain) && !group.survivors.empty() &&
        group.survivors.size() <= group.size() / 2)
      groups.push_back(std::move(group));
  }
  return groups;
}

std::vector<MetaPeer> find_absent_peers(const Snapshot& now) {
  auto peers = peers_outside_of(now);
  for (const auto& group : find_lost_quorums(now))
    peers.append_range(group.lost);
  return peers;
}

}  // namespace cluster
