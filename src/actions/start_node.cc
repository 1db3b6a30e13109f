// SPDX-License-Identifier: Apache-2.0
#include "actions/action_factories.h"
#include "actions/common/lost_raft_responses.h"
#include "actions/common/manual_commands.h"
#include "actions/common/server.h"

// start-node: starts the active release with the plan's config and arguments.
namespace actions {

namespace {

base::Result<ActionStatus> probe(Context& context) {
  const auto* node = TRY(node_of(context));
  auto* executor = TRY(executor_of(context, node->name));
  const auto facts = TRY(executor->facts());
  if (!facts.running) return ActionStatus::no;
  return facts.running->release == facts.active_release ? ActionStatus::yes : ActionStatus::partly;
}

// The platform's owner may have replaced the release. The gate would then wait in vain.
base::Result<void> check_started_release(Context& context, const plan::Node& node) {
  if (context.step.id.starts_with("recover/")) return {};
  auto* executor = TRY(executor_of(context, node.name));
  auto change = executor->find_foreign_change();
  if (change.empty()) return {};
  const auto facts = TRY(executor->facts());
  if (facts.running && facts.running->release == context.plan.release.version) return {};
  return base::Error(base::ErrorCode::refused, std::move(change));
}

base::Result<void> apply(Context& context) {
  const auto* node = TRY(node_of(context));
  TRY(start_and_wait(context, *node));
  TRY(check_started_release(context, *node));
  return restart_if_raft_responses_lost(context, *node);
}

std::vector<std::string> manual_commands(const plan::Plan& plan, const playbook::Step& step) {
  const auto* node = manual_node(plan, step);
  return node ? runbook_of(plan, *node)->start() : Lines();
}

}  // namespace

Action start_node() {
  return {.name = "start-node", .probe = probe, .apply = apply, .manual_commands = manual_commands};
}

}  // namespace actions
