// SPDX-License-Identifier: Apache-2.0
#include "run/recovery.h"

#include "run/rollback_checks.h"
#include "run/rollback_steps.h"

#include <algorithm>

#include <fmt/format.h>

namespace run {

using base::Result;
using playbook::Step;

Result<StepOutcome> Recovery::recover(const std::string& node, const std::string& cause) {
  return recover(node, rollback_steps(run_.state(), node), cause);
}

Result<StepOutcome> Recovery::recover(const std::string& node,
                                      const std::vector<Step>& steps,
                                      const std::string& cause) {
  TRY(run_.recorder.record({.node = node, .text = cause, .data = RecoveryStarted{}}));
  StepOutcome outcome;
  if (steps.empty())
    outcome = {StepOutcome::End::failed, "the playbook has no recovery steps for this node"};
  const auto necessary = necessary_steps(node, steps);
  auto next = necessary.begin();
  if (is_recovered(node)) {
    const auto last_stop = std::find_if(necessary.rbegin(), necessary.rend(), [](const Step& step) {
      return step.type().stops_server();
    });
    next = last_stop.base();
  } else if (const auto reason = blocker(node); !reason.empty()) {
    // A server with the new release, or a stopped one, is better than data loss.
    outcome = {StepOutcome::End::failed, fmt::format("{} was not recovered: {}", node, reason)};
  }
  for (; outcome.succeeded() && next != necessary.end(); ++next) {
    if (run_.state().done.contains(next->id)) continue;
    outcome = run_.steps.execute(*next, run_.options.immediate);
    if (outcome.succeeded()) continue;
    const auto restart = outcome.canceled() ? "" : start_installed_release(node, steps);
    outcome.error = fmt::format("{}: {}{}", next->id, outcome.error, restart);
    const bool has_only_waited = std::none_of(
        necessary.begin(), std::next(next), [](const Step& step) { return step.type().changes(); });
    outcome.changed_nothing = (outcome.changed_nothing || has_only_waited) && restart.empty();
  }
  const RecoveryFinished finished{.recovered = outcome.succeeded(),
                                  .member = run_.context.plan.is_member(node)};
  TRY(run_.recorder.record({.node = node, .text = outcome.error, .data = finished}));
  return outcome;
}

// Without monitoring data, a running server that this run did not stop counts as the original one.
bool Recovery::runs_original_process(const std::string& node) const {
  const auto& state = run_.state();
  if (!run_.context.plan.is_member(node) || state.has_started_to_stop(node)) return false;
  const auto snapshot = run_.context.poller.poll_now();
  const auto* sample = snapshot.find(node);
  const auto before = state.before.find(node);
  if (sample != nullptr && sample->varz && before != state.before.end())
    return sample->varz->server_id == before->second.server_id;
  const auto facts = run_.context.executors.at(node)->facts();
  return facts && facts->running;
}

// A node can fail before its stop, for example after a hook, because the cluster cannot do without
// it. Its recovery must not restart the server then (I1, I3).
std::vector<Step> Recovery::necessary_steps(const std::string& node,
                                            std::vector<Step> steps) const {
  const auto stops = [](const Step& step) { return step.type().stops_server(); };
  if (std::none_of(steps.begin(), steps.end(), stops) || !runs_original_process(node)) return steps;
  const bool was_activated = run_.state().has_started(node, playbook::Effect::selects_release);
  std::erase_if(steps, [&](const Step& step) {
    return stops(step) || step.type().starts_member() ||
           (step.type().effect == playbook::Effect::selects_release && !was_activated);
  });
  return steps;
}

bool Recovery::is_recovered(const std::string& node) const {
  const auto& state = run_.state();
  const auto before = state.before.find(node);
  if (!run_.context.plan.is_member(node) || before == state.before.end()) return false;
  // Check the installed release, too: a wrong binary may report the old version.
  const auto facts = run_.context.executors.at(node)->facts();
  const auto installed = facts && facts->running ? facts->running->release : std::string();
  if (!installed.empty() && installed != before->second.version) return false;
  const auto snapshot = run_.context.poller.poll_now();
  const auto* sample = snapshot.find(node);
  return sample != nullptr && sample->varz && !before->second.version.empty() &&
         before->second.version != run_.context.plan.release.version &&
         sample->varz->version == before->second.version &&
         sample->varz->server_id != before->second.server_id;
}

std::string Recovery::blocker(const std::string& node) const {
  if (keeps_release(run_.state().steps)) return {};  // its recovery goes back to no other release
  const auto& context = run_.context;
  return recovery_blocker(context.plan, run_.state(), node, {context.executors, context.poller});
}

bool Recovery::has_stopped(const std::string& node) const {
  if (node.empty() || run_.state().node_in_progress() != node || !was_stopped(run_.state(), node))
    return false;
  const auto facts = run_.context.executors.at(node)->facts();
  return facts && !facts->running;
}

Result<void> Recovery::restart_stopped_server(const std::string& cause) {
  const auto& state = run_.state();
  const auto node = state.recovering.value_or(state.node_in_progress());
  if (!run_.context.plan.is_member(node) || !state.has_started_to_stop(node)) return {};
  const auto facts = run_.context.executors.at(node)->facts();
  if (!facts || facts->running) return {};
  const auto leased = run_.leases.take(node, run_.options.lease_owner_state);
  if (leased || leased.error().code != base::ErrorCode::refused) TRY(recover(node, cause));
  return {};
}

Result<void> Recovery::take_leases() {
  auto leased = run_.take_leases();
  if (!leased) TRY(restart_stopped_server(leased.error().what));
  return leased;
}

// Returns the result as a suffix for the error text.
std::string Recovery::start_installed_release(const std::string& node,
                                              const std::vector<Step>& steps) {
  const auto start = std::find_if(
      steps.begin(), steps.end(), [](const Step& step) { return step.type().starts_member(); });
  if (start == steps.end() || !run_.context.plan.is_member(node)) return {};
  const auto facts = run_.context.executors.at(node)->facts();
  if (!facts || facts->running) return {};
  auto step = *start;
  step.gate.reset();
  const auto started = run_.steps.execute(step, run_.options.immediate);
  return started.succeeded() ? "; the server was started with the installed release"
                             : fmt::format("; {} is stopped: {}", node, started.error);
}

}  // namespace run
