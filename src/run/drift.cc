// SPDX-License-Identifier: Apache-2.0
#include "run/drift.h"

#include "cluster/snapshot_summary.h"

#include <fmt/format.h>

namespace run {

namespace {

std::string find_node_drift(const plan::Plan& plan,
                            const RunState& state,
                            const plan::Node& node,
                            const nats::Varz& varz) {
  if (auto mismatch = cluster::mismatch(plan, node, varz); !mismatch.empty()) return mismatch;
  const auto previous = state.version_before(node.name);
  const auto& release = plan.release.version;
  if (previous.empty() || varz.version == release) return {};
  const bool is_upgraded = is_changed(state.phase_of(node.name)) && !state.request;
  if (!is_upgraded && varz.version == previous) return {};
  return fmt::format("runs {}, expected {}", varz.version, is_upgraded ? release : previous);
}

}  // namespace

std::optional<std::string> find_drift(const plan::Plan& plan,
                                      const RunState& state,
                                      const cluster::Snapshot& now) {
  for (const auto& node : plan.nodes) {
    const auto* sample = now.find(node.name);
    if (sample == nullptr || !sample->varz) continue;
    const auto mismatch = find_node_drift(plan, state, node, *sample->varz);
    if (mismatch.empty()) continue;
    return fmt::format(
        "cluster drift: {}: {}; the server was changed outside this run", node.name, mismatch);
  }
  return std::nullopt;
}

}  // namespace run
