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
         "store anywhere else is wiped. Quadlet and --rm also delete anonymous volumes. See "
         "store-not-persistent for streams that have no other "
         "replica."});

bool is_inside(const std::string& directory, const std::string& volume) {
  return volume == "/" || (directory + "/").starts_with(volume + "/");
}

bool lacks_volume(const config::ServerConfig& config, const platform::Facts& host) {
  const auto jetstream = config.jetstream();
  const auto has_store = [&](const auto& volume) { return is_inside(jetstream.store_dir, volume); };
  return jetstream.enabled && host.persistent_directories &&
         std::ranges::none_of(*host.persistent_directories, has_store);
}

}  // namespace

bool changes_store_dir(const plan::Node& node,
                       const cluster::Snapshot& now,
                       const config::ServerConfig& config) {
  const auto* sample = now.find(node.name);
  return sample != nullptr &&
         std::ranges::count(config::changed_settings(node, *sample, {}, config),
                            "jetstream.store_dir",
                            &config::ChangedSetting::key) > 0;
}

bool restarts_without_store(const plan::Node& node,
                            const cluster::Snapshot& now,
                            const config::ServerConfig& config,
                            const platform::Facts& host) {
  return lacks_volume(config, host) || changes_store_dir(node, now, config);
}

findings::Findings check_store(const Input& input) {
  findings::Findings found;
  std::map<std::string, std::string> causes;  // by node
  std::map<std::string, std::string> remedies;
  for (const auto* node : input.nodes) {
    const auto& name = node->name;
    const auto& config = input.configs.at(name);
    if (!config) continue;
    if (const auto* host = input.host(name); host && lacks_volume(*config, *host)) {
      const auto store = config->jetstream().store_dir;
      found.push_back(kStoreNotOnVolume.at(
          name,
          "The JetStream store " + store + " is not on a persistent volume.",
          "Mount a named or persistent volume there. It starts empty, so first back "
          "up the streams that have one replica."));
      causes[name] = fmt::format("{} on {}, which is not on a persistent volume", store, name);
      remedies[name] = "mount a volume for the store";
    } else if (changes_store_dir(*node, input.now, *config)) {
      causes[name] = "the store that " + name + " will no longer use";
      remedies[name] = "change store_dir";
    }
  }
  if (causes.empty()) return found;

  const auto planned = planned_replicas(input);
  for (const auto& [key, group] : cluster::raft_groups(input.now)) {
    if (!group.consumer.empty() || group.storage() != cluster::Storage::one_disk) continue;
    const auto cause = causes.find(group.replicas.front().node);
    const bool is_kept_online = planned.obstacle_of(key, group) == "";
    if (cause == causes.end() || is_kept_online || !is_restarted(input, cause->first)) continue;
    found.push_back(cluster::kStoreNotPersistent.at(
        group.path(),
        "The stream's only replica is in " + cause->second + ".",
        fmt::format("{} with `natsctl backup` before you {}, and restore it afterwards: the new "
                    "store starts empty.",
                    is_standalone(input, group)
                        ? "Back up the stream"
                        : "Scale the stream to three replicas. Or back it up",
                    remedies.at(cause->first))));
  }
  return found;
}

}  // namespace checks
