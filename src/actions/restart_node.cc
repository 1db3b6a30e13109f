// SPDX-License-Identifier: Apache-2.0
#include "actions/action_factories.h"
#include "actions/clients/lame_duck_mode.h"
#include "actions/clients/reconnects.h"
#include "actions/common/manual_commands.h"
#include "actions/common/server.h"
#include "actions/jetstream/lost_raft_responses.h"
#include "gates/conditions.h"

#include <optional>
#include <utility>

// restart-node: gets the node running a new process of its active release, from any state. natsctl
// sends the stop and start to the platform as one request, and then only observes (I27).
// await-eviction waits for an external eviction instead.
namespace actions {

namespace {

using base::Result;

bool is_restarted(const Context& context, ServerState state) {
  const auto before = context.before.find(context.step.node);
  const bool is_revert = context.step.is_undo() && before != context.before.end() &&
                         before->second.version != context.plan.release.version;
  return state == (is_revert ? ServerState::previous : ServerState::target);
}

Result<ActionStatus> probe_restart(Context& context) {
  const auto* node = TRY(require_step_node(context));
  const auto state = TRY(observe_server(context, *node));
  if (state == ServerState::restarting) return ActionStatus::partly;
  return is_restarted(context, state) ? ActionStatus::yes : ActionStatus::no;
}

// Fails early if the release was changed outside natsctl, since the gate could then never pass.
Result<void> check_started_release(Context& context, const plan::Node& node) {
  if (context.step.is_undo()) return {};
  auto* executor = TRY(executor_of(context, node.name));
  auto change = executor->find_external_change();
  if (change.empty() || TRY(probe_restart(context)) == ActionStatus::yes) return {};
  return base::Error(base::ErrorCode::refused, std::move(change));
}

StepResult restart_gracefully(Context& context, const plan::Node& node) {
  const auto server = verified_server(context, node);
  if (!server && server.error().code != base::ErrorCode::not_found) return server.error();
  if (server) TRY(stop_by_lame_duck_mode(context, node, *server));
  return start_and_wait(context, node);
}

StepResult replace_server(Context& context, const plan::Node& node) {
  if (TRY(facts_of(context, node)).is_restarting) {
    auto started = start_and_wait(context, node);
    // During a rollback, the restart in progress may still have started the new version.
    if (!context.step.is_undo() || TRY(probe_restart(context)) == ActionStatus::yes) return started;
  }
  TRY(adopt(context, node));
  return context.has_node_failed ? restart_at_once(context, node)
                                 : restart_gracefully(context, node);
}

StepResult restart_member(Context& context) {
  const auto* node = TRY(require_step_node(context));
  TRY(replace_server(context, *node));
  TRY(check_started_release(context, *node));
  return restart_if_raft_responses_lost(context, *node);
}

// If natsctl deleted the Pod, `kubectl drain` would then evict its replacement.
// Source: kubernetes PR 138555.
StepResult wait_for_eviction(Context& context) {
  const auto* node = TRY(require_step_node(context));
  const auto is_evicted = [&]() -> Result<bool> {
    return TRY(observe_server(context, *node)) != ServerState::original;
  };
  if (TRY(is_evicted())) return {};

  const auto server = TRY(verified_server(context, *node));
  TRY(DrainRecorder(context, *node).confirm_stop());

  // No timeout is needed: the controller stops the run if the Pod is never evicted.
  std::optional<bool> was_safe;
  TRY(context.wait_until({"waiting for the eviction"}, [&]() -> Result<bool> {
    if (TRY(is_evicted())) return true;
    // Keep checking the quorum, since a replica may fall behind before the eviction is retried.
    const auto now = context.poller.fetch({context.plan.policy.gates.max_sample_age});
    const auto obstacle = gates::main_cause(
        gates::evaluate({gates::kQuorumConditions.begin(), gates::kQuorumConditions.end()},
                        {context.plan,
                         context.step,
                         now,
                         context.before,
                         context.clock.now(),
                         context.temp_node_expected}));
    const bool is_safe = obstacle.text.empty();
    if (std::exchange(was_safe, is_safe) != is_safe)
      TRY(context.run.record_eviction_safety(
          is_safe,
          node->name +
              (is_safe ? " is safe to evict" : " is no longer safe to evict: " + obstacle.text)));
    return false;
  }));

  const auto facts = TRY(facts_of(context, *node));
  const bool is_draining = facts.is_restarting && facts.running && facts.running->id == server.id;
  return is_draining ? stop_by_lame_duck_mode(context, *node, server) : StepResult();
}

}  // namespace

Action restart_node() {
  return {.name = "restart-node",
          .probe = probe_restart,
          .apply = restart_member,
          .manual_commands = platform_commands<&platform::Runbook::restart>};
}

Action await_eviction() {
  return {.name = "await-eviction", .apply = wait_for_eviction};
}

}  // namespace actions
