// SPDX-License-Identifier: Apache-2.0
#include "checks/jetstream_checks.h"
#include "checks/stream_plan.h"
#include "cluster/restart_risks.h"

#include <algorithm>
#include <map>

#include <fmt/core.h>

namespace checks {

namespace {

const findings::Kind kStoreNotOnVolume(
    {.id = "store-not-on-volume",
     .severity = findings::Severity::note,
     .why = "Its replicas are copied again from the other servers after each restart.",
     .explanation = "A container or Pod that is recreated keeps only the files on its volumes. A "
                    "JetStream store elsewhere is empty afterwards. See store-lost for streams "
                    "that have no other replica."});

bool is_inside(const std::string& directory, const std::string& volume) {
  return volume == "/" || (directory + "/").starts_with(volume + "/");
}

// Returns the store directory of each node that would lose it.
std::map<std::string, std::string> stores_without_volume(const Input& input) {
  std::map<std::string, std::string> stores;
  for (const auto* node : input.nodes) {
    const auto* host = input.host(node->name);
    const auto& config = input.configs.at(node->name);
    if (!host || !host->persistent_directories || !config) continue;
    const auto jetstream = config->jetstream();
    const bool is_on_volume = std::ranges::any_of(
        *host->persistent_directories,
        [&](const std::string& volume) { return is_inside(jetstream.store_dir, volume); });
    if (jetstream.enabled && !is_on_volume) stores[node->name] = jetstream.store_dir;
  }
  return stores;
}

}  // namespace

findings::Findings check_store(const Input& input) {
  findings::Findings found;
  const auto stores = stores_without_volume(input);
  if (stores.empty()) return found;
  for (const auto& [node, store] : stores) {
    found.push_back(kStoreNotOnVolume.at(
        node, "Its JetStream store " + store + " is not on a volume.", "Mount a volume there."));
  }
  const auto planned = planned_replicas(input);
  for (const auto& [key, group] : cluster::raft_groups(input.now)) {
    if (!group.consumer.empty() || group.storage() != cluster::Storage::one_disk) continue;
    const auto store = stores.find(group.replicas.front().node);
    const bool is_kept_online = planned.obstacle_of(key, group) == "";
    if (store == stores.end() || is_kept_online || !is_restarted(input, store->first)) continue;
    found.push_back(cluster::kStoreLost.at(
        group.path(),
        fmt::format("Its only replica is in {} of {}, which is not on a volume.",
                    store->second,
                    store->first),
        "Mount a volume there, or give the stream three replicas."));
  }
  return found;
}

}  // namespace checks
