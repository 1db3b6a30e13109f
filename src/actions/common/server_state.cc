// SPDX-License-Identifier: Apache-2.0
#include "actions/common/server_state.h"

#include "cluster/snapshot_summary.h"

namespace actions {

ServerState server_state(const std::string& target,
                         const cluster::NodeBaseline& before,
                         const platform::Facts& facts,
                         const cluster::Sample* sample) {
  if (facts.is_restarting) return ServerState::restarting;
  if (!facts.running) return ServerState::down;
  const bool has_same_pid = static_cast<std::uint64_t>(facts.running->id.pid) == before.server_pid;
  const auto* varz = sample != nullptr && sample->varz ? &*sample->varz : nullptr;
  // A proxy or a tunnel may lead to another server, whose response says nothing about this one.
  if (varz != nullptr && has_same_pid && cluster::has_other_name(*varz, sample->node))
    varz = nullptr;
  // Prefer the version recorded on the host, since a wrong binary may report any version.
  auto release = facts.running->release;
  if (release.empty() && varz != nullptr) release = varz->version;
  if (release == target && before.version != target) return ServerState::target;
  const bool is_original = varz != nullptr ? varz->server_id == before.server_id : has_same_pid;
  if (is_original) return ServerState::original;
  if (release == target) return ServerState::target;
  return release == before.version ? ServerState::previous : ServerState::other;
}

}  // namespace actions
