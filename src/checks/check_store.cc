// SPDX-License-Identifier: Apache-2.0
#include "base/text.h"
#include "base/yaml_writer.h"
#include "checks/preflight.h"
#include "cluster/raft_groups.h"
#include "config/server_config.h"

#include <algorithm>

#include <fmt/core.h>

// A recreated container or Pod keeps only the files on its volumes. A JetStream store elsewhere is
// empty after the restart: data replicated on other servers is restored from them, the rest is lost
// while all health checks succeed.
namespace checks {

namespace {

bool is_inside(const std::string& directory, const std::string& volume) {
  return volume == "/" || (directory + "/").starts_with(volume + "/");
}

// Returns the streams without a replica on another server, except those whose loss the plan
// accepts.
std::vector<std::string> unreplicated_streams(const plan::Plan& plan,
                                              const cluster::Snapshot& now,
                                              const std::string& node) {
  std::vector<std::string> names;
  for (const auto& [key, group] : cluster::raft_groups(now)) {
    const bool streams = group.consumer.empty() && group.expected_replicas() == 1 &&
                         group.replica_on(node) != nullptr;
    if (streams &&
        !plan::matches_asset(plan.policy.jetstream.accept_loss, group.account, group.stream, ""))
      names.push_back(group.account + "/" + group.stream);
  }
  return names;
}

}  // namespace

std::vector<Finding> check_store(const plan::Plan& plan,
                                 const plan::Node& node,
                                 const platform::Facts& facts,
                                 const config::ServerConfig& config,
                                 const cluster::Snapshot& now) {
  const auto jetstream = config.jetstream();
  if (!jetstream.enabled || !facts.persistent_directories) return {};
  const auto& store = jetstream.store_dir;
  const auto& persistent_directories = *facts.persistent_directories;
  if (std::any_of(persistent_directories.begin(),
                  persistent_directories.end(),
                  [&](const std::string& volume) { return is_inside(store, volume); })) {
    return {};
  }
  const auto what = fmt::format(
      "its JetStream store {} is not on a volume, and will be empty after each upgrade", store);
  const auto streams = unreplicated_streams(plan, now, node.name);
  if (streams.empty()) {
    return {{node.name,
             what,
             "mount a volume there; streams with replicas on other servers are restored from them",
             Severity::warning}};
  }
  return {{node.name,
           fmt::format("{}; {} without another replica: {}",
                       what,
                       streams.size() == 1 ? "stream" : "streams",
                       base::join(streams, ", ")),
           fmt::format(
               "mount a volume there, use three replicas, or set policy.jetstream.accept_loss: {}",
               base::yaml_list(streams))}};
}

}  // namespace checks
