// SPDX-License-Identifier: Apache-2.0
#include "run/runner.h"

#include "actions/common/server.h"
#include "base/text.h"
#include "base/wait.h"
#include "checks/check_table.h"
#include "checks/late_incompatibility.h"
#include "cluster/snapshot_summary.h"
#include "platform/fact_cache.h"
#include "platform/platform.h"
#include "playbook/maintenance.h"
#include "playbook/operation_type.h"
#include "playbook/playbook.h"
#include "playbook/reload.h"
#include "playbook/reorder_nodes.h"
#include "run/approval.h"
#include "run/deadline.h"
#include "run/ending.h"

#include <algorithm>

#include <fmt/format.h>

namespace run {

using base::Error;
using base::ErrorCode;
using base::Result;
using playbook::Step;

Result<Outcome> Runner::begin(RunStarted started, findings::Findings found) {
  started.controls = run_.options.controls;
  TRY(run_.recorder.record({.data = std::move(started)}));
  if (!found.empty()) TRY(run_.recorder.record({.data = FindingsRecorded{std::move(found), true}}));
  TRY(run_.record_acceptances());
  return run_to_end([this] { return execute_steps(); });
}

Result<Outcome> Runner::resume() {
  return run_to_end([this]() -> Result<Outcome> {
    auto early = TRY(incidents_.resume());
    if (early) return *std::move(early);
    return execute_steps();
  });
}

Result<Outcome> Runner::handle_request(ControlRequest request) {
  return run_to_end(
      [&] { return incidents_.handle_request({.request = request, .by = run_.options.user}); });
}

// Only an immediate stop cancels commands and the waits of executors. A graceful one lets them
// finish, and takes effect through the stop token of the step.
Result<Outcome> Runner::run_to_end(const std::function<Result<Outcome>()>& work) {
  const base::WaitScope scope({.clock = &run_.context.clock,
                               .stop = run_.options.immediate,
                               .stop_cleanup = base::wait_context().stop_cleanup,
                               .keep_alive = [this] { run_.leases.keep(); }});
  run_.context.poller.ignore_jetstream(state().steps.toggles_jetstream);
  run_.context.poller.keep_account_names(state().before);
  run_.context.flows->remember_streams(state().before);
  platform::invalidate_cached_facts();
  auto outcome = work();
  if (outcome && !outcome->is_final && !run_.leases.conflict() && base::check_canceled()) {
    // A second signal or a network outage ends the cleanup, but not the pause.
    const auto left = run_.provisions.converge({Occasion::Kind::pause, nullptr, &*outcome});
    if (!left && left.error().code != ErrorCode::canceled) outcome = left.error();
  }

  // Renew the lease first, because the cleanup also changes the nodes.
  if (run_.leases.is_held() && outcome && outcome->is_final) static_cast<void>(run_.hold_lease());

  const bool is_canceled =
      outcome ? run_.options.immediate.stop_requested() && outcome->reason != Reason::interrupted
              : outcome.error().code == ErrorCode::canceled;
  if (const auto conflict = run_.leases.conflict()) {
    outcome =
        Outcome{.reason = conflict->reason,
                .text = conflict->text,
                .is_final = conflict->reason == Reason::superseded || state().ever_touched.empty(),
                .is_recorded = state().phase != Phase::finished};
  } else if (is_canceled) {
    // Report an interruption, because canceled commands may have caused the original outcome.
    outcome = incidents_.interrupt();
    if (outcome) outcome->is_recorded = state().phase != Phase::finished;
  }
  return record_ending(run_, TRY(std::move(outcome)));
}

Result<Outcome> Runner::execute_steps() {
  if (state().before.empty()) {
    std::vector<std::string> members;
    for (const auto& node : run_.context.plan.nodes)
      members.push_back(node.name);
    for (const auto& node : run_.context.plan.excluded_nodes) {
      if (run_.context.executors.contains(node.name)) members.push_back(node.name);
    }
    const platform::FactCacheScope cached_facts;
    const auto now = run_.context.poller.fetch(cluster::Freshness::health());
    TRY(run_.record_baseline(now, members));
    TRY(run_.exits.update(now));
  }

  for (;;) {
    const auto left = state().remaining_steps();
    if (left.empty()) return final_outcome();
    const auto step = *left.front();
    const bool is_pending =
        step.is_of_member() && state().phase_of(step.node) == NodePhase::pending;
    auto& poller = run_.context.poller;
    const auto now = is_pending ? poller.fetch(cluster::Freshness::health()) : poller.cached();
    if (TRY(update_node_order(step, now))) continue;

    if (auto early = TRY(stop_if_requested())) return *std::move(early);
    // Approvals may have been turned on since that step, and its clients may have left (I33).
    if (const auto trial = find_trial_before(run_, step); trial && !executed_.contains(trial->id)) {
      if (auto early = TRY(execute_or_handle_failure(*trial))) return *std::move(early);
      continue;
    }
    const auto waited = TRY(wait_for_approval_and_hold(run_, step));
    if (waited == WaitResult::stop_requested) return incidents_.interrupt();
    if (waited == WaitResult::after_waiting) continue;

    if (is_pending) {
      if (auto early = incidents_.stop_on_drift(now)) return *std::move(early);
      if (is_ahead(state(), step.node, now) || has_current_template(step.node, now)) {
        if (auto early = TRY(incidents_.settle(
                step.node, Intent::resume, step.node + " was updated before the run reached it")))
          return *std::move(early);
        if (state().done.contains(step.id)) continue;
      }
    }

    if (auto early = TRY(execute_or_handle_failure(step))) return *std::move(early);
    TRY(record_lost_messages());
  }
}

Result<EarlyOutcome> Runner::execute_or_handle_failure(const Step& step) {
  const auto started = run_.context.clock.now();
  auto done = execute(step);
  if (done && step.action == playbook::kVerify) verified_exits_ = state().exits.size();
  if (!done) {
    // A failure within a member's turn concerns that member, even if it is that of a provision.
    const auto* provision = state().find(done.failure().provision);
    const auto failed =
        provision != nullptr && state().node_in_progress().empty() ? *provision : step;
    if (failed.provides() && !executed_.contains(playbook::step_id({}, playbook::kPreflight)))
      blame_edited_config(done.failure());
    return incidents_.handle_failure(
        failed, done.failure(), Attempt::first, run_.context.clock.now() - started);
  }
  executed_.insert(step.id);
  return EarlyOutcome();
}

// Returns whether the member's Pod was already recreated from the current template, for example by
// an eviction, and so needs no restart.
bool Runner::has_current_template(const std::string& node, const cluster::Snapshot& now) const {
  const auto& context = run_.context;
  const auto* sample = now.find(node);
  const auto before = state().before.find(node);
  if (!platform::uses_pod_template(*context.plan.find(node)) || !keeps_release(state().steps) ||
      playbook::maintains(state().steps, node) || sample == nullptr || !sample->varz ||
      before == state().before.end() || sample->varz->server_id == before->second.server_id)
    return false;
  const auto facts = context.executors.at(node)->facts();
  return facts && !facts->is_outdated;
}

// Returns true if the order of the remaining nodes has changed.
Result<bool> Runner::update_node_order(const Step& next, const cluster::Snapshot& now) {
  if (!run_.context.plan.is_member(next.node) || !state().steps.recovery.contains(next.node))
    return false;
  std::set<std::string> started;
  for (const auto& step : state().steps.list) {
    if (state().done.contains(step.id) || state().phase_of(step.node) != NodePhase::pending)
      started.insert(step.node);
  }
  // Also reorder just before a restart, so that its gate can serve as the next node's first gate.
  if (started.contains(next.node) && !next.restarts_member()) return false;
  const auto view = cluster::observe(run_.context.plan, now);
  const auto order = playbook::reorder_remaining(state().steps, started, view);
  if (!order) return false;
  TRY(run_.recorder.record({.text = order->reason, .data = OrderChanged{order->nodes}}));
  return true;
}

// A node in progress is completed first, unless an immediate stop is requested.
Result<EarlyOutcome> Runner::stop_if_requested() {
  const auto& options = run_.options;
  if (!state().node_in_progress().empty()) {
    if (options.immediate.stop_requested()) return EarlyOutcome(TRY(incidents_.interrupt()));
    return EarlyOutcome();
  }
  if (const auto loss = options.loss ? options.loss(Count::so_far) : std::nullopt)
    return EarlyOutcome(Outcome::paused(Reason::messages_lost, *loss));
  if (run_.is_stop_requested()) return EarlyOutcome(TRY(incidents_.interrupt()));
  return EarlyOutcome();
}

StepResult Runner::execute(const Step& step) {
  std::optional<platform::FactCacheScope> cached_facts;
  if (step.type().is_opaque()) {
    platform::invalidate_cached_facts();
  } else {
    cached_facts.emplace();
  }

  const auto phase = state().phase_of(step.node);
  if (step.changes_member() && phase == NodePhase::pending) {
    TRY(run_.run_with_retries(
        step, run_.options.graceful, [&](const auto& stop) { return prepare_change(step, stop); }));
    // The wait for the other servers may have used up the window.
    if (auto lack = describe_lack_of_time(run_); !lack.empty())
      return Error(ErrorCode::canceled, std::move(lack));
    // Only a renewal finds a request from another machine. The step's own reports a failure.
    static_cast<void>(run_.leases.confirm(std::chrono::seconds(1)));
    if (run_.options.pending_request && run_.options.pending_request())
      return Error(ErrorCode::canceled, "a request has arrived");
  } else if (step.restarts_member() && phase < NodePhase::restarting &&
             std::ranges::any_of(state().steps.list, &Step::runs_command)) {
    TRY(check_config(step.node));  // a command may have edited the config (I5)
    if (step.action == playbook::kRebootHost) TRY(renew_baseline(step));
  }

  TRY(base::check_canceled());
  // A node in progress is completed before a graceful stop takes effect; elsewhere the run stops at
  // the first request.
  const bool completes_node = step.changes_member() || !state().node_in_progress().empty();
  return run_.execute(step, completes_node ? run_.options.immediate : run_.options.graceful);
}

// Prepares a node's first change: waits until all other nodes are healthy (I1), checks the node,
// and records its baseline.
StepResult Runner::prepare_change(const Step& step, const std::stop_token& stop) {
  // The fault may keep the other servers unhealthy. They are considered right before the stop.
  if (playbook::operation_of(state().steps).restarts_faulty_server) {
    TRY(run_.record_baseline(run_.context.poller.fetch(), {step.node}));
    return run_.recorder.reserve();
  }

  const auto& list = state().steps.list;
  const bool has_observed = std::any_of(list.begin(), list.end(), [&](const Step& earlier) {
    return earlier.node == step.node && earlier.gate && executed_.contains(earlier.id);
  });
  // A reload keeps the server available, so it does not need to wait for the other nodes.
  if (step.action != playbook::kReloadConfig) {
    TRY(run_.steps.wait_for_other_nodes(
        step,
        has_observed ? base::nanoseconds{} : run_.context.plan.policy.gates.stable_for,
        stop));
  }

  TRY(check_accepts_clients(step.node));
  TRY(check_config(step.node));
  TRY(run_.steps.wait_for_ready_peers(step, stop));

  const auto snapshot = TRY(run_.wait_for_complete_snapshot(step, stop));
  TRY(run_.record_baseline(snapshot, {step.node}));
  return run_.recorder.reserve();
}

// Records a new baseline if a command has restarted the server, so that this restart is not
// mistaken for the host reboot.
Result<void> Runner::renew_baseline(const Step& step) {
  const auto now = run_.context.poller.fetch();
  const auto* sample = now.find(step.node);
  const auto before = state().before.find(step.node);
  if (sample == nullptr || !sample->varz || before == state().before.end() ||
      sample->varz->server_id == before->second.server_id)
    return {};
  const auto snapshot = TRY(run_.wait_for_complete_snapshot(step, run_.options.immediate));
  return run_.record_baseline(snapshot, {step.node}, state().version_before(step.node));
}

// Fails if the server refuses clients. Another operator or tool may be restarting it, and
// continuing could start it twice.
Result<void> Runner::check_accepts_clients(const std::string& node) const {
  const auto& context = run_.context;
  const auto now = context.poller.cached();
  const auto* sample = now.find(node);
  const auto executor = context.executors.find(node);
  if (sample == nullptr || !sample->varz || executor == context.executors.end()) return {};
  const auto facts = TRY(executor->second->facts());
  const auto& member = *context.plan.find(node);
  // Later steps wait for an evicted Pod to be replaced.
  if (facts.is_restarting && platform::uses_pod_template(member)) return {};
  if (!platform::refuses_clients(member, sample->varz->port, facts)) return {};
  return Error(
      ErrorCode::refused,
      fmt::format("{}: the server is not accepting clients because it is starting or in lame duck "
                  "mode, which this run did not request. Another operator or tool may be "
                  "restarting it. Resume the run once the server accepts clients again",
                  node));
}

// Checks the node again before its change, because the preflight may have run days ago.
Result<void> Runner::check_config(const std::string& node) const {
  const auto& context = run_.context;
  if (state().find_action(playbook::kPreflight) == nullptr) return {};
  const auto found = checks::check_nodes(checks::CheckPhase::before_node,
                                         context.plan,
                                         state().steps,
                                         {node},
                                         state().before,
                                         {context.executors, context.poller});
  return findings::refusal(found, context.plan.policy.accept);
}

// A provision is made from the members' configs, which may have been edited during a pause.
void Runner::blame_edited_config(Failure& failure) const {
  for (const auto& node : playbook::members_of(state().steps)) {
    if (failure.progress != Progress::start_failed || state().phase_of(node) != NodePhase::pending)
      continue;
    if (const auto checked = check_config(node); !checked) {
      failure.error.what += "\n" + checked.error().what;
      return;
    }
  }
}

// Repeats the final verification unless this process ran it and no server has exited since, because
// an earlier result may be stale (I14).
Result<EarlyOutcome> Runner::repeat_verification() {
  const auto& list = state().steps.list;
  const auto verify = std::find_if(list.rbegin(), list.rend(), [](const Step& step) {
    return step.action == playbook::kVerify;
  });
  if (verify == list.rend()) return EarlyOutcome();
  for (;;) {
    TRY(run_.exits.diagnose(run_.context.poller.fetch(cluster::Freshness::health())));
    if (executed_.contains(verify->id) && verified_exits_ == state().exits.size() &&
        run_.exits.check_no_crash())
      return EarlyOutcome();
    executed_.erase(verify->id);
    if (auto early = TRY(execute_or_handle_failure(*verify))) return early;
  }
}

Result<void> Runner::record_lost_messages() {
  const auto lost = run_.options.count_lost_messages ? run_.options.count_lost_messages() : 0;
  if (lost == state().newly_lost_messages) return {};
  return run_.recorder.record({.data = LossRecorded{lost}});
}

// Describes the message loss that the traffic probe detected, including loss before the run was
// resumed (I12).
std::optional<std::string> Runner::find_lost_messages() const {
  if (auto loss = run_.options.loss ? run_.options.loss(Count::final) : std::nullopt) return loss;
  const auto& probe = run_.context.plan.probe;
  if (!probe || state().lost_messages <= probe->max_lost) return std::nullopt;
  return fmt::format(
      "{}, but the traffic probe lost {} before the run was resumed",
      state().verified,
      base::count_of(static_cast<std::size_t>(state().lost_messages), "confirmed message"));
}

// Makes the changes permanent, so that the platform starts the same version next time (I26).
EarlyOutcome Runner::finish_changes() {
  if (state().command != kUpgrade || !playbook::operation_of(state().steps).is_rolling) return {};
  for (const auto& node : run_.context.plan.nodes) {
    if (!state().predecessor && !state().nodes.contains(node.name)) continue;
    const auto finished = run_.context.executors.at(node.name)->finish_change();
    if (finished) continue;
    const bool is_drift = finished.error().code == ErrorCode::refused;
    return Outcome::paused(is_drift ? Reason::drift : Reason::step_failed, finished.error().what);
  }
  return {};
}

// The outcome after the last step.
Result<Outcome> Runner::final_outcome() {
  if (auto early = TRY(repeat_verification())) return *std::move(early);
  const auto& options = run_.options;
  if (const auto loss = find_lost_messages())
    return Outcome::finished(Reason::messages_lost, *loss);
  if (state().failed_drills > 0) {
    return Outcome::finished(
        Reason::drill_failed,
        base::count_of(state().failed_drills, "application") + " did not pass the drill");
  }

  if (run_.leases.is_held()) {
    if (const auto held = run_.hold_lease(); run_.leases.conflict()) return held.error();
  }
  if (auto early = finish_changes()) return *std::move(early);

  if (options.find_outdated_servers && state().command == kUpgrade &&
      playbook::operation_of(state().steps).is_rolling) {
    if (auto servers = options.find_outdated_servers(); !servers.empty())
      return Outcome::paused(Reason::outdated_servers, std::move(servers));
    const auto notes = checks::find_late_incompatibilities(
        run_.context.plan, state().steps, run_.context.poller.fetch(), state().before);
    if (!notes.empty()) TRY(run_.recorder.record({.data = FindingsRecorded{notes}}));
  }

  if (const auto passed = findings::refusal(state().inconclusive, run_.context.plan.policy.accept);
      !passed) {
    return Outcome::finished(Reason::application_errors, passed.error().what)
        .unless_accepted(passed.error().risks);
  }
  return run_.finish_unless_clients_missing(Reason::succeeded, state().verified);
}

}  // namespace run
