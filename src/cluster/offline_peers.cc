// SPDX-License-Identifier: Apache-2.0
#include "cluster/offline_peers.h"

#include <algorithm>

namespace cluster {

// A peer that has never answered this leader has no time of its last contact.
bool MetaPeer::is_silent() const {
  constexpr auto kMinSilence = std::chrono::seconds(10);
  return peer.offline || peer.active >= kMinSilence || !peer.has_name();
}

std::vector<MetaPeer> peers_outside_of(const Snapshot& now) {
  std::vector<MetaPeer> peers;
  for (const auto& [node, sample] : now.nodes) {
    const auto* meta = led_meta_group(sample);
    if (meta == nullptr) continue;
    for (const auto& peer : meta->replicas) {
      const auto* server = now.find(peer.name);
      if (server == nullptr || !server->varz) peers.push_back({peer, domain_of(sample)});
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

bool has_meta_leader(const Snapshot& now, const std::string& domain) {
  return std::ranges::any_of(now.nodes, [&](const auto& node) {
    return led_meta_group(node.second) && domain_of(node.second) == domain;
  });
}

}  // namespace cluster
