// SPDX-License-Identifier: Apache-2.0
#include "actions/action_factories.h"
#include "actions/common/manual_commands.h"
#include "actions/common/server.h"
#include "base/text.h"
#include "base/workers.h"
#include "checks/test_config.h"
#include "platform/for_each_node_parallel.h"
#include "platform/platform.h"
#include "playbook/playbook.h"
#include "release/complete_releases.h"

#include <algorithm>
#include <mutex>

// stage-release: installs the new binary next to the active one on every node and keeps the running
// binary for a recovery. Does not change the active release.
namespace actions {

namespace {

std::vector<const plan::Node*> nodes_to_stage(const plan::Plan& plan, const playbook::Step& step) {
  if (const auto* node = plan.find(step.node)) return {node};
  std::vector<const plan::Node*> nodes;
  for (const auto& node : plan.nodes) {
    if (release::gets_release(plan, node)) nodes.push_back(&node);
  }
  return nodes;
}

base::Result<bool> is_staged(Context& context, const plan::Node& node) {
  // Always restage images: an earlier run may have used a different image or template.
  if (platform::traits_of(node.executor).uses_images) return false;
  auto* executor = TRY(executor_of(context, node.name));
  const auto facts = TRY(executor->facts());
  const auto& release = context.plan.release_of(node);
  const bool is_managed = !facts.running || !facts.running->release.empty();
  return is_managed && std::ranges::contains(facts.releases, release.version) &&
         release::find_staged(*executor, release, node).has_value();
}

base::Result<ActionStatus> probe_staged(Context& context) {
  const auto nodes = nodes_to_stage(context.plan, context.step);
  std::mutex mutex;
  std::size_t done = 0;
  base::Result<void> status;
  platform::for_each_node_parallel(nodes, [&](const plan::Node& node) {
    const auto is = is_staged(context, node);
    const std::lock_guard guard(mutex);
    if (is && *is) ++done;
    if (!is) status = is.error();
  });
  TRY(status);
  if (done == nodes.size()) return ActionStatus::yes;
  return done == 0 ? ActionStatus::no : ActionStatus::partly;
}

// Keeps the running binary, installs the release, and tests the node's config with it.
base::Result<findings::Findings> stage_and_test(Context& context, const plan::Node& node) {
  TRY(adopt(context, node));
  auto* executor = TRY(executor_of(context, node.name));
  const auto& release = context.plan.release_of(node);
  if (auto staged = release::stage(*executor, release, node); !staged)
    return std::move(staged).error().in(node.name);
  return checks::test_config(*executor, node, release.version);
}

// Returns the temporary node if a later step starts it with a binary that is known now.
const plan::Node* temp_node_to_stage(const Context& context) {
  const auto& temp = context.plan.temp_node;
  if (!temp || !context.steps || !context.step.node.empty() || context.temp_node_expected ||
      !playbook::has_effect(*context.steps, playbook::Effect::adds_server) ||
      platform::traits_of(temp->node.executor).uses_images)
    return nullptr;
  return &temp->node;
}

// Errors are ignored, because add-temp-node stages the release again and reports them.
void prestage_temp_node(const Context& context, const plan::Node& temp) {
  const auto release = release::release_of_temp(context.plan);
  if (release && release::is_complete(*release, temp))
    static_cast<void>(context.executors.at(temp.name)->stage(*release));
}

base::Result<void> stage_on_nodes(Context& context) {
  const auto nodes = nodes_to_stage(context.plan, context.step);
  const auto* temp = temp_node_to_stage(context);
  const base::Workers beside(
      temp ? 1 : 0, 1, [&](std::size_t) { prestage_temp_node(context, *temp); });

  std::mutex mutex;
  std::vector<std::string> errors;
  findings::Findings risks;
  platform::for_each_node_parallel(nodes, [&](const plan::Node& node) {
    const auto staged = context.stop.stop_requested()
                            ? base::Error(base::ErrorCode::canceled, "stopped before " + node.name)
                            : stage_and_test(context, node);
    const std::lock_guard guard(mutex);
    if (staged) {
      findings::append(risks, *staged);
      base::report_progress(node.name + ": release " + context.plan.release.version + " staged");
    } else {
      errors.push_back(staged.error().what);
    }
  });

  if (!risks.empty()) context.run.record_findings(risks);
  if (errors.empty()) return findings::refusal(risks, context.plan.policy.accept);
  return base::Error(
      context.stop.stop_requested() ? base::ErrorCode::canceled : base::ErrorCode::io,
      base::join(errors, "\n"));
}

}  // namespace

Action stage_release() {
  return {.name = "stage-release",
          .probe = probe_staged,
          .apply = stage_on_nodes,
          .manual_commands = platform_commands<&platform::Runbook::stage>};
}

}  // namespace actions
