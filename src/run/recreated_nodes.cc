// SPDX-License-Identifier: Apache-2.0
#include "run/recreated_nodes.h"

#include "cluster/snapshot_summary.h"

#include <fmt/format.h>

namespace run {

std::set<std::string> find_recreated_nodes(const Execution& run, const cluster::Snapshot& now) {
  std::set<std::string> result;
  const auto& plan = run.context.plan;
  const auto& release = plan.release.version;
  for (const auto& node : plan.nodes) {
    const auto* sample = now.find(node.name);
    const auto before = run.state().before.find(node.name);
    const bool runs_release =
        sample != nullptr && sample->varz && before != run.state().before.end() &&
        sample->varz->version == release && before->second.version != release &&
        sample->varz->server_id != before->second.server_id &&
        !run.state().has_started(node.name) && cluster::mismatch(plan, node, *sample->varz).empty();
    if (!runs_release) continue;
    const auto facts = run.context.executors.at(node.name)->facts();
    if (facts && facts->running && facts->running->release == release) result.insert(node.name);
  }
  return result;
}

base::Result<bool> skip_to_start(Execution& run, const std::string& node) {
  if (!find_recreated_nodes(run, run.context.poller.poll_now(node)).contains(node)) return false;
  bool skipped_change = false;
  for (const auto& step : std::vector<playbook::Step>(run.state().steps.list)) {
    const auto& type = step.type();
    // The release is installed already.
    if (step.node != node || type.effect == playbook::Effect::selects_release) continue;
    if (type.starts_member()) break;
    if (run.state().done.contains(step.id)) continue;
    skipped_change = skipped_change || type.changes();
    TRY(run.recorder.record({.step = step.id,
                             .node = node,
                             .text = playbook::to_line(step),
                             .data = StepStarted{type.changes()}}));
    TRY(run.recorder.record(
        {.step = step.id,
         .node = node,
         .text = fmt::format("not required: {} was restarted outside this run and already runs {}",
                             node,
                             run.context.plan.release.version),
         .data = StepFinished{}}));
  }
  return skipped_change;
}

}  // namespace run
