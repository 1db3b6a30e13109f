// SPDX-License-Identifier: Apache-2.0
#include "run/execution.h"

#include "actions/clients/reconnects.h"
#include "actions/jetstream/replicas.h"
#include "base/first_few.h"
#include "base/log.h"
#include "base/wait.h"
#include "checks/rollback_blocker.h"
#include "cluster/snapshot_summary.h"
#include "gates/conditions.h"
#include "net/dialer.h"
#include "net/login_backoff.h"
#include "net/ssh_timeouts.h"
#include "platform/fact_cache.h"
#include "platform/for_each_node_parallel.h"
#include "playbook/operation_type.h"
#include "playbook/playbook.h"
#include "playbook/replacement.h"
#include "run/consumer_recovery.h"
#include "run/deadline.h"
#include "run/next_steps.h"
#include "run/recovery_options.h"
#include "run/rollback_checks.h"

#include <algorithm>
#include <mutex>
#include <utility>

#include <fmt/format.h>

namespace run {

using base::Error;
using base::ErrorCode;
using base::Result;
using playbook::Step;

namespace {

constexpr auto kWatchInterval = std::chrono::seconds(2);
constexpr int kMaxDisturbances = 10;  // attempts per step

// Calls `work` for the executor of each member, and returns one of the errors.
Result<void> for_each_member(RunnerContext& context,
                             const std::function<Result<void>(platform::Deployment&)>& work) {
  std::vector<const plan::Node*> members;
  for (const auto& node : context.plan.nodes)
    members.push_back(&node);
  const auto errors = platform::collect_sentences(members, [&](const plan::Node& node) {
    const auto done = work(*context.executors.at(node.name));
    return done ? platform::Sentences() : platform::Sentences{done.error().what};
  });
  return errors.empty() ? Result<void>() : Error(ErrorCode::io, errors.front());
}

// A failure does not change the result of the run, and the next run tries again.
void remove_unneeded_secrets(RunnerContext& context,
                             const RunState& state,
                             const Outcome& outcome) {
  const auto leaving = playbook::replacement_of(state.steps).leaving;
  std::vector<const plan::Node*> nodes;
  for (const auto& node : context.plan.nodes)
    nodes.push_back(&node);
  if (const auto* node = context.plan.find(leaving);
      node != nullptr && context.executors.contains(leaving) && !std::ranges::contains(nodes, node))
    nodes.push_back(node);
  platform::for_each_node_parallel(nodes, [&](const plan::Node& node) {
    const bool is_retired = node.name == leaving && outcome.reason == Reason::succeeded;
    if (const auto removed = context.executors.at(node.name)->remove_unneeded_secrets(is_retired);
        !removed)
      base::log::warn(
          "{}: failed to remove its stored environment: {}", node.name, removed.error().what);
  });
}

std::map<std::string, std::uint64_t> find_server_pids(RunnerContext& context,
                                                      const std::vector<std::string>& nodes) {
  std::vector<const plan::Node*> reachable;
  for (const auto& node : nodes) {
    if (context.executors.contains(node)) reachable.push_back(context.plan.find(node));
  }
  std::mutex mutex;
  std::map<std::string, std::uint64_t> pids;
  platform::for_each_node_parallel(reachable, [&](const plan::Node& node) {
    const auto facts = context.executors.at(node.name)->facts();
    const std::lock_guard guard(mutex);
    if (facts && facts->running)
      pids[node.name] = static_cast<std::uint64_t>(facts->running->id.pid);
  });
  return pids;
}

// Returns a suffix for the result that names the applications of these findings.
std::string describe_missing_clients(const findings::Findings& missing) {
  constexpr std::size_t kMaxNames = 5;
  std::vector<std::string> names;
  for (const auto& finding : missing) {
    if (!finding.subject.empty()) names.push_back(finding.subject);
  }
  if (names.empty())
    return ", but natsctl cannot tell whether all clients have reconnected: " +
           missing.front().what;
  return ", but some clients have not reconnected: " + base::first_few(names, kMaxNames) +
         "; check their logs and restart them";
}

// Returns whether a rollback would wait for a fault. It starts a changed server that is down, and
// replaces one that has not come up.
bool blocks_rollback(const RunState& state, const cluster::Diagnosis& fault) {
  if (!fault.is_unavailable()) return fault.is_about_links();
  if (fault.health == cluster::Health::down)
    return !std::ranges::contains(nodes_to_roll_back(state), fault.node);
  return fault.health == cluster::Health::isolated ||
         state.phase_of(fault.node) != NodePhase::restarting;
}

}  // namespace

Execution::Execution(RunnerContext& runner_context, RunnerOptions runner_options, Journal& journal)
    : context(runner_context),
      options(std::move(runner_options)),
      recorder(journal),
      leases(context.plan, context.lease_executors, context.clock, options.lease),
      exits(context, recorder),
      steps(context,
            recorder,
            exits,
            {.before_effect = [this](const Step& step) { return guard_effect(step); },
             .while_waiting = [this](const Step& step) { watch(step); },
             .deadline = options.deadline}) {}

Result<void> Execution::hold_lease() {
  // A recovery restart changes a server, but leaves the record of an unfinished run as it is.
  const bool has_record = state().command == kUpgrade;
  if (!has_record && !playbook::operation_of(state().steps).restarts_faulty_server)
    return leases.hold({});
  const auto& found = state().predecessor ? state().predecessor : state().paused_run;
  auto held =
      has_record ? leases.hold({record_of(state()), state().is_recorded, found}) : leases.hold({});
  if (has_record && held && !state().is_recorded && state().phase == Phase::running)
    TRY(recorder.record({.data = RecordChanged{true}}));
  if (!has_begun_change_ && leases.is_held()) {
    TRY(for_each_member(context, &platform::Deployment::begin_change));
    has_begun_change_ = true;
  }
  if (held) history.update();
  return held;
}

void Execution::hold_members() {
  if (!has_begun_change_ || !leases.is_held()) return;
  const base::CleanupScope cleanup;
  for (const auto& node : context.plan.nodes)
    context.executors.at(node.name)->hold_change();
}

Result<std::vector<std::string>> Execution::release_lease(const Outcome& outcome) {
  const base::CleanupScope cleanup;
  std::optional record = record_of(state());
  // Do not record a slow server as a failure, so that another operator can finish the run.
  if (outcome.reason == Reason::no_progress) record->failed_step.clear();
  if (outcome.is_final || !outcome.is_recorded) {
    record->server_ids.clear();
    record->node_in_progress.clear();
    record->failed_step.clear();
    record->direction = Direction::forward;  // only the cleanup is left
    record->previous_release.clear();
    if (!record->has_leftovers()) record.reset();
  }

  if (has_begun_change_ && leases.is_held()) {
    TRY(for_each_member(context, [](platform::Deployment& deployment) {
      deployment.end_change();
      return Result<void>();
    }));
    if (outcome.is_final && state().command == kUpgrade && !state().paused_run)
      remove_unneeded_secrets(context, state(), outcome);
    if (!record && state().is_recorded) TRY(recorder.record({.data = RecordChanged{false}}));
  }
  return leases.release(record ? record : state().paused_run);
}

// If the lease cannot be written on one host, for example because its disk is full, the run must
// not start a new change. It must still be able to complete or undo a change.
Result<void> Execution::guard_effect(const Step& step) {
  if (step.is_read_only() || !leases.is_held()) {
    const auto conflict = leases.conflict();
    return conflict ? Error(ErrorCode::refused, conflict->text) : Result<void>();
  }
  if (step.applies_change()) net::login_backoff().reset();
  auto held = hold_lease();
  const bool must_continue = step.is_undo() || state().phase_of(step.node) >= NodePhase::restarting;
  return !held && held.error().code == ErrorCode::io && must_continue ? Result<void>() : held;
}

// A restart that may have begun is completed, so that no server is left down (I7).
StepResult Execution::check_no_crash(const Step& step) {
  TRY(exits.update(context.poller.cached()));
  const bool completes_restart =
      state().phase_of(step.node) >= NodePhase::restarting &&
      (step.restarts_member() || step.type().effect == playbook::Effect::selects_release);
  return step.is_undo() || completes_restart ? StepResult() : exits.check_no_crash();
}

// Returns the error if no member's host is reachable, or an empty string otherwise.
std::string Execution::find_outage() {
  const auto status = leases.read();
  const bool is_offline = !status && (status.error().code == ErrorCode::timeout ||
                                      !net::tunnel_status(context.plan.nodes).failure.empty());
  return is_offline ? status.error().what : "";
}

// Leaders are moved only between node changes. Otherwise a server that is about to stop could
// become a leader and force another election.
bool Execution::may_move_leaders(const Step& step) const {
  const auto phase = state().phase_of(state().node_in_progress());
  return step.is_read_only() && (phase == NodePhase::pending || is_changed(phase));
}

actions::GroupKeys Execution::find_copies_to_resume(const Step& step) const {
  if (!has_restarted_ || !may_move_leaders(step)) return {};
  auto streams = actions::find_stalled_sourcing_streams(state().before, context.poller.cached());
  std::erase_if(streams, [&](const auto& key) { return resumed_copies_.contains(key); });
  return streams;
}

Result<void> Execution::end_stalls(const Step& step, const std::stop_token& stop) {
  if (const auto stalls = find_stalls_to_undo(step); !stalls.empty()) {
    for (const auto& stall : stalls)
      undone_stalls_.emplace(stall.key, stall.step);
    TRY(steps.return_leaders(step, stalls, stop));
  }
  const auto streams = find_copies_to_resume(step);
  resumed_copies_.insert(streams.begin(), streams.end());
  return streams.empty() ? Result<void>() : steps.resume_copies(step, streams, stop);
}

Result<void> Execution::wait_for_consumers(const Step& step, const std::stop_token& stop) {
  if (context.consumer_recovery == nullptr) return {};
  const base::ProgressScope scope([&](const auto& text) { steps.report_progress(step, text); });
  auto wait_context = base::wait_context();
  wait_context.stop = stop;
  // The timeout is reached only if leaders keep changing.
  TRY(base::wait_until(
      {"waiting for consumers to resume after a leader change", std::chrono::seconds(10)},
      [&] { return context.consumer_recovery->is_settled(); },
      wait_context));
  return {};
}

std::vector<cluster::Stall> Execution::find_stalls_to_undo(const Step& step) const {
  if (!may_move_leaders(step)) return {};
  auto stalls = context.flows->stalls();
  std::erase_if(stalls, [&](const cluster::Stall& stall) {
    return stall.previous_leader.empty() || undone_stalls_.contains({stall.key, stall.step});
  });
  return stalls;
}

void Execution::watch(const Step& step) {
  leases.keep();
  const std::unique_lock lock(watch_mutex_, std::try_to_lock);
  if (!lock || !disturbance_.stop_possible() || context.clock.now() - watched_at_ < kWatchInterval)
    return;
  const auto now = context.poller.cached();
  const bool are_all_silent =
      std::ranges::none_of(now.nodes, [](const auto& at) { return at.second.varz.has_value(); });
  // A command or a reload that has begun is not interrupted.
  const bool has_crash = std::this_thread::get_id() == thread_ && !check_no_crash(step) &&
                         !step.type().is_opaque() && !step.reloads_config();
  if (has_crash || leases.conflict() || (are_all_silent && !find_outage().empty()) ||
      provisions.has_new_gap(step) ||
      (step.gate && (!find_stalls_to_undo(step).empty() || !find_copies_to_resume(step).empty())))
    disturbance_.request_stop();
  watched_at_ = context.clock.now();
}

// Waits out a network outage. Returns whether a connection was lost, and has been restored, since the
// caller read the tunnels' `interruptions` counter.
Result<bool> Execution::wait_for_connection(const Step& step, int interruptions) {
  const base::ProgressScope scope([&](const auto& text) { steps.report_progress(step, text); });
  bool was_offline = false;
  const auto is_online = [&]() -> Result<bool> {
    const auto outage = find_outage();
    if (outage.empty()) return true;
    was_offline = true;
    base::report_progress("waiting for the network (the servers keep running without natsctl): " +
                          outage);
    if (is_stop_requested()) return Error(ErrorCode::canceled, outage);
    return false;
  };
  TRY(base::wait_until({.interval = kWatchInterval}, is_online));

  auto tunnels = net::tunnel_status(context.plan.nodes);
  if (!tunnels.is_used) return was_offline;
  base::Wait wait{.timeout = net::TunnelStatus::kTimeout};
  TRY(base::wait_until(wait, [&] {
    context.poller.refresh(cluster::Freshness::health());
    tunnels = net::tunnel_status(context.plan.nodes);
    wait.progress = "waiting for the tunnel: " + tunnels.failure;
    return tunnels.failure.empty() || (tunnels.is_lost() && !was_offline);
  }));
  return was_offline || (tunnels.failure.empty() && tunnels.interruptions != interruptions);
}

StepResult Execution::run_with_retries(const Step& step,
                                       const std::stop_token& stop,
                                       const Work& work) {
  for (int attempt = 1;; ++attempt) {
    TRY(check_no_crash(step));
    const auto interruptions = net::tunnel_status(context.plan.nodes).interruptions;
    const auto ssh_reconnections = net::count_ssh_reconnections();

    // A restart that may be in progress continues even without its provisions.
    const bool is_restarting = state().phase_of(step.node) == NodePhase::restarting;
    auto done = provisions.converge(step, stop);
    canary.follow(step);
    if (done) done = end_stalls(step, stop);

    const bool may_repeat = done && attempt < kMaxDisturbances;
    std::stop_source source;
    if (done || is_restarting) {
      const std::stop_callback forward(stop, [&] { source.request_stop(); });
      if (may_repeat) disturbance_ = source;
      watched_at_ = context.clock.now();
      done = work(source.get_token());
      disturbance_ = std::stop_source(std::nostopstate);
    }

    if (done || stop.stop_requested() || leases.conflict()) return done;
    const bool has_reconnected = TRY(wait_for_connection(step, interruptions)) ||
                                 (done.failure().error.code != ErrorCode::refused &&
                                  done.failure().evidence == Evidence::none &&
                                  net::count_ssh_reconnections() != ssh_reconnections);
    const bool was_disturbed =
        (has_reconnected && attempt < kMaxDisturbances) ||
        (may_repeat && (source.stop_requested() || provisions.has_new_gap(step)));
    if (!was_disturbed) return done;
    platform::invalidate_cached_facts();
  }
}

StepResult Execution::execute(const Step& step, const std::stop_token& stop) {
  if (context.consumer_recovery != nullptr) context.consumer_recovery->begin_step();
  return run_with_retries(step, stop, [&](const std::stop_token& token) -> StepResult {
    const auto& type = step.type();
    const bool may_follow_other_run =
        state().predecessor || playbook::operation_of(state().steps).restarts_faulty_server;
    if (!leases.is_held() && (type.needs_leases() || may_follow_other_run)) TRY(hold_lease());
    if (type.needs_settled_consumers()) TRY(wait_for_consumers(step, token));
    TRY(canary.learn_traffic_before(step, token));

    if (step.is_read_only() || type.changes_only_files()) return steps.execute(step, token);
    context.flows->begin_step(step.id);
    if (step.restarts_member()) {
      has_restarted_ = true;
      resumed_copies_.clear();
    }
    auto done = steps.execute(step, token);
    context.flows->end_step(context.clock.now());
    return done;
  });
}

Result<void> Execution::try_to_execute(const Step& step) {
  const auto done = execute(step, options.immediate);
  if (done) return {};
  if (done.failure().is_canceled()) return done.failure().error;
  return record_failure(
      step, done.failure(), {.step = StepState::not_revertible, .is_aborting = true});
}

Result<void> Execution::record_failure(const Step& step,
                                       const Failure& failure,
                                       const Incident& incident) {
  const StepFailed failed{.evidence = failure.evidence,
                          .server = failure.server,
                          .progress = failure.progress,
                          .risks = failure.error.risks,
                          .response = response_to(incident)};
  return recorder.record(
      {.step = step.id, .node = step.node, .text = failure.error.what, .data = failed});
}

Result<void> Execution::record_acceptances() {
  auto entries = context.plan.policy.accept.entries;
  std::erase_if(entries, [&](const auto& entry) {
    return std::ranges::contains(state().accepted.entries, entry);
  });
  if (entries.empty()) return {};
  return recorder.record({.data = RisksAccepted{std::move(entries)}});
}

Result<void> Execution::record_approval(const std::string& node, const std::string& by) {
  return recorder.record({.node = node, .text = "approved by " + by, .data = ApprovalGiven{by}});
}

bool Execution::is_stop_requested() const {
  return is_past_deadline(*this) || !describe_lack_of_time(*this).empty() ||
         options.graceful.stop_requested() ||
         (options.pending_request && options.pending_request());
}

RollbackObstacles Execution::find_rollback_obstacles(
    const std::vector<cluster::Diagnosis>& problems, bool asks_hosts) const {
  const auto now = context.poller.cached();
  const auto blocks = [&](const auto& problem) { return blocks_rollback(state(), problem); };
  const auto has_blocker = [&](const auto& node) {
    return state().before.contains(node) &&
           !checks::rollback_blocker(context.plan, now, node, state().before.at(node)).empty();
  };
  RollbackObstacles found{.needs_repair = std::ranges::any_of(problems, blocks)};
  if (keeps_release(state().steps)) return found;
  found.is_blocked = assess_rollback(state(), {}) == Rollback::blocked ||
                     std::ranges::any_of(nodes_to_roll_back(state(), now), has_blocker);
  if (found.is_blocked) return found;
  if (!asks_hosts || std::ranges::any_of(problems, &cluster::Diagnosis::is_unknown)) {
    found.risks = state().ending.rollback.risks;
    return found;
  }
  const auto checked = check_rollback(context.plan, state(), {context.executors, context.poller});
  for (const auto& obstacle : findings::blocking(checked, context.plan.policy.accept)) {
    found.is_blocked |= obstacle.severity == findings::Severity::error;
    found.risks.push_back(findings::entry_for(obstacle));
  }
  return found;
}

// Fails unless every Raft group has a leader. A leaderless stream would be missing from the
// baseline, so data loss in it would go undetected.
Result<void> Execution::check_complete(const cluster::Snapshot& snapshot) const {
  const auto& nodes = snapshot.nodes;
  if (std::none_of(nodes.begin(), nodes.end(), [](const auto& node) {
        return cluster::has_jetstream(node.second);
      }))
    return {};
  playbook::Step step;  // its arguments name the servers that may have left
  if (!state().steps.list.empty()) step.args = state().steps.list.front().args;
  const auto results =
      gates::evaluate({"raft-groups-have-leader"},
                      {context.plan, step, snapshot, state().before, context.clock.now()});
  if (gates::all_met(results)) return {};
  return base::Error(base::ErrorCode::timeout,
                     "cannot record the state of JetStream: " + gates::main_cause(results).text);
}

Result<cluster::Snapshot> Execution::wait_for_complete_snapshot(const playbook::Step& step,
                                                                const std::stop_token& stop) {
  cluster::Snapshot snapshot;
  Result<void> complete;
  const auto is_complete = [&] {
    snapshot = context.poller.fetch(cluster::Freshness::paced(context.poller.cached()));
    complete = check_complete(snapshot);
    if (!complete) steps.report_progress(step, complete.error().what);
    return static_cast<bool>(complete);
  };
  TRY(base::wait_until({.timeout = context.plan.policy.gates.timeout},
                       is_complete,
                       {.clock = &context.clock, .stop = stop}));
  TRY(complete);
  return snapshot;
}

Result<void> Execution::record_baseline(const cluster::Snapshot& snapshot,
                                        const std::vector<std::string>& nodes,
                                        const std::string& version) {
  // The JetStream state is recorded per node before its change, and once for the cluster, from the
  // first complete snapshot. Check the snapshot now, because it may be stale by the time slow hosts
  // respond.
  const bool is_first =
      !state().before.contains(cluster::kWholeCluster) && check_complete(snapshot);
  const auto pids = find_server_pids(context, nodes);
  TRY(base::check_canceled());  // the snapshot may be old, and PIDs may be missing

  cluster::Baseline baseline;
  for (const auto& node : nodes) {
    const auto* sample = snapshot.find(node);
    if (sample == nullptr || !sample->varz) {
      // Otherwise, a silent process would pass for the one that the run starts.
      if (playbook::operation_of(state().steps).restarts_faulty_server && pids.contains(node))
        baseline[node] = {.version = state().release, .server_pid = pids.at(node)};
      continue;
    }
    auto& before = baseline[node];
    before = cluster::node_baseline(node, snapshot);
    if (!version.empty()) before.version = version;
    if (const auto pid = pids.find(node); pid != pids.end()) before.server_pid = pid->second;
  }

  for (const auto& node : nodes) {
    if (!baseline.contains(node) || !baseline[node].jetstream) continue;
    if (is_first) baseline[cluster::kWholeCluster].jetstream = baseline[node].jetstream;
    if (state().before.empty()) baseline[node].jetstream.reset();
  }
  context.poller.keep_account_names(baseline);
  context.flows->remember_streams(baseline);
  return recorder.record({.data = BaselineRecorded{std::move(baseline)}});
}

Result<Outcome> Execution::finish_unless_clients_missing(Reason reason, const std::string& text) {
  const auto found = actions::find_missing_clients(context.poller, recorder.directory());
  if (!found.empty()) TRY(recorder.record({.data = FindingsRecorded{found}}));
  const auto missing = findings::blocking(found, context.plan.policy.accept);
  if (missing.empty()) return Outcome::finished(reason, text);
  auto outcome =
      Outcome::finished(Reason::clients_missing, text + describe_missing_clients(missing));
  for (const auto& finding : missing)
    outcome.risks.push_back(findings::entry_for(finding));
  return outcome;
}

}  // namespace run
