// SPDX-License-Identifier: Apache-2.0
#include "cluster/offline_peers.h"

#include "base/digest.h"

#include <algorithm>
#include <set>

namespace cluster {

namespace {

// Source: nats-server server/events.go, getHash.
std::string peer_id_of(const std::string& server_name) {
  constexpr std::string_view kDigits =
      "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
  constexpr std::size_t kLength = 8;
  const auto hex = base::sha256(server_name);
  std::string id;
  for (std::size_t i = 0; i < kLength; ++i)
    id += kDigits[std::stoul(hex.substr(2 * i, 2), nullptr, 16) % kDigits.size()];
  return id;
}

}  // namespace

bool is_same_peer(const std::string& one, const std::string& other) {
  return one == other || peer_id_of(one) == other || one == peer_id_of(other);
}

bool is_peer(const nats::RaftPeer& peer, const std::string& name_or_id) {
  return peer.peer == name_or_id ||
         (peer.has_name() ? peer.name == name_or_id : peer.peer == peer_id_of(name_or_id));
}

// `active` is zero for a peer that has never responded to the current leader.
bool MetaPeer::is_silent() const {
  constexpr auto kMinSilence = std::chrono::seconds(10);
  return peer.offline || peer.active >= kMinSilence || !peer.has_name() ||
         (peer.active == base::nanoseconds() && !peer.current);
}

std::vector<MetaPeer> peers_outside_of(const Snapshot& now) {
  std::vector<MetaPeer> peers;
  for (const auto& [node, sample] : now.nodes) {
    const auto* meta = led_meta_group(sample);
    if (meta == nullptr) continue;
    for (const auto& peer : meta->replicas) {
      const auto responds = [&](const auto& server) {
        return server.second.varz && is_peer(peer, server.first);
      };
      if (std::ranges::none_of(now.nodes, responds)) peers.push_back({peer, domain_of(sample)});
    }
  }
  return peers;
}

std::optional<MetaPeer> find_follower(const Snapshot& now, const std::string& name) {
  for (const auto& [node, sample] : now.nodes) {
    const auto* meta = led_meta_group(sample);
    if (meta == nullptr) continue;
    for (const auto& peer : meta->replicas) {
      if (MetaPeer found{peer, domain_of(sample)}; found.is_named(name)) return found;
    }
  }
  return std::nullopt;
}

bool has_left_meta_group(const Snapshot& now, const std::string& name) {
  const auto* own = now.find(name);
  if (find_follower(now, name) || (own != nullptr && led_meta_group(*own) != nullptr)) return false;
  return own == nullptr || !has_jetstream(*own) || has_meta_leader(now, domain_of(*own));
}

bool is_missing_from_meta_group(const Snapshot& now,
                                const std::string& name,
                                const std::vector<std::string>& peers) {
  std::set<std::string> domains;
  for (const auto& peer : peers) {
    const auto* sample = now.find(peer);
    if (sample != nullptr && sample->varz && has_jetstream(*sample))
      domains.insert(domain_of(*sample));
  }
  const auto has_leader = [&](const auto& domain) { return has_meta_leader(now, domain); };
  return !domains.empty() && std::ranges::all_of(domains, has_leader) && !find_follower(now, name);
}

bool has_meta_leader(const Snapshot& now, const std::string& domain) {
  return std::ranges::any_of(now.nodes, [&](const auto& node) {
    return led_meta_group(node.second) && domain_of(node.second) == domain;
  });
}

}  // namespace cluster
