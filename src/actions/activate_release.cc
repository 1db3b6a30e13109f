// SPDX-License-Identifier: Apache-2.0
#include "actions/action_factories.h"
#include "actions/common/manual_commands.h"
#include "actions/common/server.h"
#include "release/complete_releases.h"
#include "release/kept_binary.h"

// activate-release and its recovery: selects the staged binary for the node's next start. Atomic.
namespace actions {

namespace {

base::Result<ActionStatus> probe_active_release(Context& context, const std::string& version) {
  const auto* node = TRY(require_step_node(context));
  context.facts.reset();  // a probe needs current data
  const auto facts = TRY(facts_of(context, *node));
  return facts.active_release == version ? ActionStatus::yes : ActionStatus::no;
}

// If an operator has already upgraded the server with their own binary, there is nothing to
// activate.
base::Result<ActionStatus> probe_activation(Context& context) {
  const auto* node = TRY(require_step_node(context));
  if (TRY(probe_active_release(context, context.plan.release.version)) == ActionStatus::yes)
    return ActionStatus::yes;
  const bool is_foreign = context.facts->running && context.facts->running->release.empty();
  return is_foreign && TRY(observe_server(context, *node)) == ServerState::target
             ? ActionStatus::yes
             : ActionStatus::no;
}

base::Result<void> stage_and_activate(Context& context) {
  const auto* node = TRY(require_step_node(context));
  auto* executor = TRY(executor_of(context, node->name));
  TRY(adopt(context, *node));
  TRY(release::stage(*executor, context.plan.release_of(*node), *node));
  return executor->activate(context.plan.release.version);
}

std::string version_before(const Context& context) {
  const auto before = context.before.find(context.step.node);
  return before == context.before.end() ? "" : before->second.version;
}

base::Result<void> activate_previous_release(Context& context) {
  const auto* node = TRY(require_step_node(context));
  auto* executor = TRY(executor_of(context, node->name));
  const auto version = version_before(context);
  if (version.empty())
    return base::Error(base::ErrorCode::not_found,
                       node->name + ": the previous version is unknown");
  TRY(release::verify_kept_binary(*executor, *node, version));
  return executor->activate(version);
}

}  // namespace

Action activate_release_action() {
  return {.name = "activate-release",
          .probe = probe_activation,
          .apply = stage_and_activate,
          .manual_commands = platform_commands<&platform::Runbook::activate>};
}

Action revert_release() {
  return {.name = "revert-release",
          .probe =
              [](Context& context) {
                const auto version = version_before(context);
                return version.empty() ? base::Result<ActionStatus>(ActionStatus::no)
                                       : probe_active_release(context, version);
              },
          .apply = activate_previous_release,
          .manual_commands = platform_commands<&platform::Runbook::revert>};
}

}  // namespace actions
