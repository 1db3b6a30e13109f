// SPDX-License-Identifier: Apache-2.0
#include "checks/config_checks.h"
#include "checks/jetstream_checks.h"
#include "checks/resource_limits.h"
#include "checks/running_node.h"
#include "cluster/snapshot_summary.h"

#include <algorithm>
#include <system_error>

namespace checks {

namespace {

// Returns the disk space that staging takes: the previous and the new binary.
std::uint64_t bytes_to_stage(const RunningNode& running) {
  const auto& release = running.input.plan.release_of(running.node);
  std::error_code failure;
  const auto size = plan::fs::file_size(release.binary, failure);
  return failure || std::ranges::contains(running.host.releases, release.version) ? 0 : 2 * size;
}

}  // namespace

findings::Findings check_resources(const Input& input) {
  const bool has_clients = std::ranges::any_of(
      input.now.nodes, [](const auto& node) { return cluster::client_count(node.second) > 0; });
  const auto release = nats::Version::parse(input.plan.release.version);

  auto found = check_running_nodes(input, [&](const RunningNode& running) {
    // Without streams or clients, the server needs no additional resources.
    if (!running.host.running || (!cluster::has_jetstream(running.sample) && !has_clients))
      return findings::Findings();
    const auto resources = running.executor.resources(
        running.host.running->id, running.config.jetstream().store_dir, running.node.executor.dir);
    return check_resource_limits({.plan = input.plan,
                                  .node = running.node,
                                  .config = running.config,
                                  .now = input.now,
                                  .sample = running.sample,
                                  .resources = resources ? *resources : platform::Resources(),
                                  .release_bytes = bytes_to_stage(running),
                                  .release = release ? std::optional(*release) : std::nullopt});
  });

  // A reload needs no resources, but its config must still fit the store.
  std::erase_if(found, [&](const findings::Finding& finding) {
    return input.phase == CheckPhase::before_reload && finding.id != kStorageLimit.id &&
           finding.id != kWrongStoreKey.id;
  });
  return found;
}

}  // namespace checks
