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

base::Result<void> apply(Context& context) {
  const auto* node = TRY(node_of(context));
  TRY(start_and_wait(context, *node));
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
