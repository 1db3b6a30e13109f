// SPDX-License-Identifier: Apache-2.0
#include "cluster/gone_peers.h"

#include "cluster/leaders.h"

#include <algorithm>

namespace cluster {

namespace {

// Returns the names of the streams that the servers have, for each account with JetStream.
std::map<std::string, std::set<std::string>> streams_by_account(const Snapshot& now,
                                                                const std::string& domain) {
  std::map<std::string, std::set<std::string>> accounts;
  for (const auto& [node, sample] : now.nodes) {
    if (!sample.jetstream || domain_of(sample) != domain) continue;
    for (const auto& account : sample.jetstream->jsz.account_details) {
      auto& names = accounts[account.name];
      for (const auto& stream : account.stream_detail)
        names.insert(stream.name);
    }
  }
  return accounts;
}

}  // namespace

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

OrphanedStreams find_orphaned_streams(const plan::Plan& plan,
                                      const Poller& poller,
                                      const Snapshot& now,
                                      const std::string& domain) {
  auto api = open_api(plan, poller, now, domain);
  if (!api) return {};
  auto accounts = streams_by_account(now, domain);
  const bool reaches_all = api->has_every_account() || accounts.size() == 1;
  if (!reaches_all) {
    // The account of the login is unknown.
    std::set<std::string> all;
    for (auto& [account, names] : accounts)
      all.merge(names);
    accounts = {{"", all}};
  }
  OrphanedStreams orphaned{.names = {}, .is_complete = reaches_all};
  for (const auto& [account, running] : accounts) {
    const auto known = api->stream_names(account);
    orphaned.is_complete = orphaned.is_complete && known;
    if (!known) continue;
    for (const auto& name : *known) {
      if (!running.contains(name))
        orphaned.names.push_back(account.empty() ? name : account + "/" + name);
    }
  }
  return orphaned;
}

}  // namespace cluster
