// SPDX-License-Identifier: Apache-2.0
#include "checks/jetstream_checks.h"
#include "checks/stream_plan.h"
#include "cluster/restart_risks.h"
#include "config/differences.h"

#include <algorithm>
#include <map>

#include <fmt/core.h>

namespace checks {

namespace {

const findings::Kind kStoreNotOnVolume(
    {.id = "store-not-on-volume",
     .severity = findings::Severity::note,
     .why = "The server has to resync its replicas from its peers after every restart.",
     .explanation =
         "When a container or Pod is recreated, only files on volumes survive, so a JetStream "
         "store anywhere else is wiped. See store-lost for streams that have no other replica."});

bool is_inside(const std::string& directory, const std::string& volume) {
  return volume == "/" || (directory + "/").starts_with(volume + "/");
}

// Returns the store directories that are not on a persistent volume, by node.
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

bool changes_store_dir(const Input& input, const plan::Node& node) {
  const auto& config = input.configs.at(node.name);
  const auto* sample = input.now.find(node.name);
  return config && sample != nullptr &&
         std::ranges::count(config::changed_settings(node, *sample, {}, *config),
                            "jetstream.store_dir",
                            &config::ChangedSetting::key) > 0;
}

}  // namespace

findings::Findings check_store(const Input& input) {
  findings::Findings found;
  std::map<std::string, std::string> causes;  // by node
  for (const auto& [node, store] : stores_without_volume(input)) {
    found.push_back(kStoreNotOnVolume.at(
        node, "The JetStream store " + store + " is not on a volume.", "Mount a volume there."));
    causes[node] = fmt::format("{} on {}, which is not on a volume", store, node);
  }
  for (const auto* node : input.nodes) {
    if (changes_store_dir(input, *node))
      causes.try_emplace(node->name, "the store that " + node->name + " will no longer use");
  }
  if (causes.empty()) return found;

  const auto planned = planned_replicas(input);
  for (const auto& [key, group] : cluster::raft_groups(input.now)) {
    if (!group.consumer.empty() || group.storage() != cluster::Storage::one_disk) continue;
    const auto cause = causes.find(group.replicas.front().node);
    const bool is_kept_online = planned.obstacle_of(key, group) == "";
    if (cause == causes.end() || is_kept_online || !is_restarted(input, cause->first)) continue;
    found.push_back(cluster::kStoreLost.at(
        group.path(),
        "The stream's only replica is in " + cause->second + ".",
        "Keep the store on a volume, or scale the stream to three replicas."));
  }
  return found;
}

}  // namespace checks
