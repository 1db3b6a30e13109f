// SPDX-License-Identifier: Apache-2.0
#include "cluster/link_watch.h"

#include "cluster/diagnosis.h"
#include "cluster/silent_routes.h"

#include <algorithm>
#include <map>

namespace cluster {

namespace {

// A server forwards messages to a peer that still has a leaf node connection.
bool has_path_to_hub(const Sample& sample, const Snapshot& now) {
  const auto& cluster = sample.varz->cluster.name;
  return std::ranges::any_of(now.nodes, [&](const auto& node) {
    const auto& varz = node.second.varz;
    return varz && varz->leafnodes.value_or(0) > 0 &&
           (node.first == sample.node || (!cluster.empty() && varz->cluster.name == cluster));
  });
}

// Returns whether each link that the server dials is connected.
std::map<std::string, bool> find_dialed_links(const Sample& sample, const Snapshot& now) {
  std::map<std::string, bool> links;
  if (sample.varz->leaf.find("remotes") != nullptr)
    links["leaf node connection"] = has_path_to_hub(sample, now);
  if (!sample.gatewayz) return links;
  for (const auto& gateway : sample.varz->gateway["gateways"].items()) {
    const auto& remote = gateway["name"].text();
    links["gateway to " + remote] = sample.gatewayz->outbound.contains(remote);
  }
  return links;
}

}  // namespace

std::vector<std::string> LinkWatch::observe(const Snapshot& now) {
  std::vector<std::string> broken;
  for (const auto& [sender, receiver] : find_silent_routes(now))
    broken.push_back(receiver + " received nothing from " + sender);

  for (const auto& [node, sample] : now.nodes) {
    if (!sample.varz) continue;
    for (const auto& [link, is_connected] : find_dialed_links(sample, now)) {
      const std::pair key(sample.varz->server_id, link);
      if (is_connected) seen_.insert(key);
      // A server that is shutting down has no clients left to cut off.
      if (!is_connected && seen_.contains(key) && !diagnose(now, node).is_unavailable())
        broken.push_back(node + " had no " + link);
    }
  }
  return broken;
}

}  // namespace cluster
