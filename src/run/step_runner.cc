// SPDX-License-Identifier: Apache-2.0
#include "run/step_runner.h"

#include "actions/jetstream/damaged_leaders.h"
#include "actions/jetstream/replicas.h"
#include "base/log.h"
#include "base/text.h"
#include "base/units.h"
#include "base/wait.h"
#include "cluster/data_loss.h"
#include "cluster/diagnosis.h"
#include "cluster/io/check_stores.h"
#include "cluster/restart_risks.h"
#include "gates/unhealthy_assets.h"
#include "net/dialer.h"
#include "parity/test_target.h"
#include "platform/fact_cache.h"
#include "platform/last_output.h"
#include "playbook/operation_type.h"
#include "playbook/outage.h"
#include "playbook/playbook.h"
#include "playbook/turn.h"
#include "run/action_call.h"
#include "run/impact.h"

#include <algorithm>
#include <regex>

#include <fmt/format.h>

namespace run {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

const findings::Kind kLeaderReturned(
    {.id = "leader-returned",
     .severity = findings::Severity::note,
     .why = "The consumer stopped delivering messages after natsctl moved its leader.",
     .explanation =
         "A previously active consumer has delivered nothing for 15 seconds, although it has "
         "pending messages and waiting clients. natsctl moves leadership back to the previous "
         "leader, at most once per step. If delivery then resumes, the server on which the "
         "consumer stalled is at fault, and restarting that server may help."});

// Limits `step_waiting` events: at most one per second, and one that differs from an earlier one
// only in its numbers at most every ten seconds. Faster changes are visible in the live view only.
constexpr auto kProgressInterval = std::chrono::seconds(1);
constexpr auto kSimilarProgressInterval = std::chrono::seconds(10);

// Interval for checking whether the started server has exited.
constexpr auto kServerCheckInterval = std::chrono::seconds(1);
constexpr auto kDiagnosisInterval = std::chrono::seconds(4);

// The node in progress is completed even after the deadline, so its best-effort steps get the time
// they usually need.
constexpr auto kMinBestEffortTime = std::chrono::seconds(15);

// The condition that evaluates all nodes except the step's own.
constexpr const char* kOtherNodesHealthy = "other-nodes-healthy";

StepWaiting make_waiting_event(const std::vector<gates::ConditionResult>& results) {
  StepWaiting waiting;
  for (const auto& result : results) {
    waiting.conditions.push_back({.condition = result.condition,
                                  .node = result.node,
                                  .met = result.status == gates::ConditionStatus::met,
                                  .actual = result.actual,
                                  .expected = result.expected});
  }
  return waiting;
}

// Returns the most recently changed member, or an empty string while another member is being
// changed or during a rollback. That member may still lag, because its own gate may have passed
// based on a last contact from before its restart.
std::string last_restarted(const RunState& state) {
  if (state.request) return {};
  if (auto node = state.node_in_progress(); !node.empty())
    return is_changed(state.phase_of(node)) ? node : "";
  auto members = playbook::members_of(state.steps);
  std::erase_if(members, [&](const auto& node) { return !is_changed(state.phase_of(node)); });
  return members.empty() ? "" : members.back();
}

Failure cannot_rejoin(const gates::Lag& lag) {
  return {{ErrorCode::timeout, lag.describe()}, Evidence::cannot_rejoin, lag.node};
}

// Describes a health gate whose conditions are all met. Before a node is restarted, its gates
// check the rest of the cluster.
std::string describe_stability_wait(const playbook::Step& step, const RunState& state) {
  if (!step.gate || step.gate->stable_for <= base::nanoseconds())
    return "all health checks are passing";
  const bool checks_node = step.type().starts_server() || is_changed(state.phase_of(step.node));
  return fmt::format("waiting for {} to stay healthy for {}",
                     checks_node ? step.node : "the cluster",
                     base::format_duration(step.gate->stable_for));
}

bool has_changed_member(const RunState& state) {
  return std::ranges::any_of(state.nodes,
                             [](const auto& node) { return node.second > NodePhase::activated; });
}

// Keeps a member from being changed to a target that has failed its test, or has crashed since.
Result<void> check_target(actions::TargetTest* test,
                          actions::Context& context,
                          const RunState& state) {
  if (test != nullptr && !has_changed_member(state)) TRY(test->guard(context, state.done));
  const auto& step = context.step;
  if (!step.is_of_member() || step.is_undo() || state.phase_of(step.node) > NodePhase::preparing)
    return {};
  return findings::refusal(findings::with_id(state.findings, parity::kTargetCrashed.id),
                           context.plan.policy.accept);
}

// Replaces numbers, as in "4 clients" and "2.5s", but not the digits in names like "n4".
std::string without_numbers(const std::string& text) {
  static const std::regex number(R"(\b\d[\d.]*)");
  return std::regex_replace(text, number, "0");
}

Result<bool> can_ignore_unready_peers(const RunnerContext& context, const std::string& node) {
  const auto& plan = context.plan;
  std::map<std::string, bool> is_ready;
  for (const auto* peer : plan.nodes_of_cluster(plan.cluster_of(node))) {
    if (peer->name != node)
      is_ready[peer->name] = TRY(context.executors.at(peer->name)->facts()).is_ready;
  }
  return gates::can_ignore_unready_peers(is_ready, context.poller.cached(), plan.policy.accept);
}

}  // namespace

Result<const actions::Action*> StepRunner::find_action(const playbook::Step& step) const {
  for (const auto& action : context_.actions) {
    if (action.name == step.action) return &action;
  }
  return Error(ErrorCode::not_found, fmt::format("unknown action '{}'", step.action));
}

void StepRunner::report_progress(const playbook::Step& step,
                                 std::string text,
                                 StepWaiting waiting) {
  guard_.while_waiting(step);
  const std::lock_guard lock(progress_mutex_);
  const auto now = context_.clock.now();
  const bool is_early = last_progress_at_ && now - *last_progress_at_ < kProgressInterval;
  if (text == last_progress_ || is_early) return;

  const auto [similar, is_new] = similar_progress_at_.emplace(without_numbers(text), now);
  if (!is_new && now - similar->second < kSimilarProgressInterval) return;
  similar->second = now;
  last_progress_ = text;
  last_progress_at_ = now;

  // Not fatal, because waiting changes nothing. If the disk is full, writing the step's result
  // fails too and stops the run.
  const auto recorded = recorder_.record(
      {.step = step.id, .node = step.node, .text = std::move(text), .data = std::move(waiting)});
  if (!recorded) base::log::warn("{}", recorded.error().what);
}

void StepRunner::report_conditions(const playbook::Step& step,
                                   const std::vector<gates::ConditionResult>& results,
                                   const std::string& cause) {
  attempt_.last_wait = {
      .step = step.id, .node = step.node, .text = cause, .data = make_waiting_event(results)};
  report_progress(step,
                  cause.empty() ? describe_stability_wait(step, recorder_.state()) : cause,
                  *attempt_.last_wait.as<StepWaiting>());
}

// Finds out whether the step has failed because the server that it started has exited. If so, adds
// the exit status to `failure`. An eviction, a reboot or an operator's restart is no evidence.
Result<void> StepRunner::check_started_server(const playbook::Step& step, Failure& failure) {
  if (!step.restarts_member() || failure.server != step.node || !attempt_.started) return {};
  if (const auto runs = context_.executors.at(step.node)->runs(*attempt_.started); !runs || *runs)
    return {};
  const auto exit =
      TRY(exits_.record_exit_of_started(step.node, *attempt_.started, !step.is_undo()));
  const bool is_evidence =
      ServerExited{.exit = exit, .was_changed = true}.is_evidence_against_change();
  failure.evidence = is_evidence ? Evidence::exited : Evidence::none;
  if (!is_evidence) failure.server.clear();
  if (auto& what = failure.error.what; !exit.status.empty())
    what.insert(std::min(what.find(';'), what.size()), " (" + exit.status + ")");
  return {};
}

StepResult StepRunner::check_no_crash(const playbook::Step& step) {
  TRY(exits_.update(context_.poller.cached()));
  return step.is_undo() ? StepResult() : exits_.check_no_crash();
}

StepResult StepRunner::apply(const playbook::Step& step, const std::stop_token& stop) {
  const auto* action = TRY(find_action(step));
  ActionCall call(*this, step, stop);
  auto& context = call.context;
  if (guard_.deadline && step.type().is_best_effort() && !step.is_undo())
    context.deadline = std::max(*guard_.deadline, context_.clock.now() + kMinBestEffortTime);
  if (const auto passed = check_target(context_.target_test, context, recorder_.state()); !passed) {
    const bool is_verdict = !passed.error().risks.empty();
    return Failure(passed.error(), is_verdict ? Evidence::target_rejected : Evidence::none);
  }
  TRY(actions::avoid_damaged_leaders(context));
  if (TRY(action->probe(context)) == actions::ActionStatus::yes) {
    TRY(recorder_.record(
        {.step = step.id, .node = step.node, .text = "already applied", .data = StepSkipped{}}));
  } else {
    const bool is_provision_of_turn = step.is_provision() && step.is_of_member();
    if (is_provision_of_turn && step.provides()) TRY(wait_for_other_nodes(step, {}, stop));
    auto applied = action->apply(context);
    if (is_provision_of_turn) last_change_ = context_.clock.now();
    attempt_.verdict = std::move(context.verdict);
    attempt_.started = context.started;
    return applied;
  }
  return {};
}

// Returns a check that fails once the server started by the step has exited. Its first request is
// delayed, because the server was running a moment ago.
StepRunner::Check StepRunner::watch_started_server(const playbook::Step& step) {
  const auto at = context_.executors.find(step.node);
  if (!step.type().starts_server() || at == context_.executors.end())
    return [] { return StepResult(); };
  return [this,
          &step,
          executor = at->second.get(),
          running = attempt_.started,
          checked = context_.clock.now()]() mutable -> StepResult {
    if (context_.clock.now() - checked < kServerCheckInterval) return {};
    checked = context_.clock.now();
    if (!running) {
      platform::invalidate_cached_facts();
      const auto facts = executor->facts();
      if (!facts) return {};
      if (facts->running) running = facts->running->id;
    }
    const auto runs = running ? executor->runs(*running) : Result<bool>(false);
    if (!runs || *runs) return {};
    attempt_.started = running;
    const auto output = platform::last_output_of(*executor, running.value_or(base::ProcessId()));
    Failure exited({ErrorCode::io, "the server exited" + output}, Evidence::exited, step.node);
    exited.progress = Progress::start_failed;
    return exited;
  };
}

// The estimate does not hold without access for draining.
bool StepRunner::expects_short_outage(const std::string& node) const {
  const auto& steps = recorder_.state().steps;
  return playbook::is_outage_expected(steps.short_outages, node) &&
         (steps.short_outages.at(node) == playbook::kOutageNotEstimated ||
          !has_no_planned_access(context_, recorder_.state()));
}

// Only the step's own gate has an `own_check`.
StepResult StepRunner::wait_at_gate(const playbook::Step& step,
                                    const std::stop_token& stop,
                                    const Check& own_check) {
  if (!step.gate) return {};
  const auto& state = recorder_.state();
  auto plan = context_.plan;
  plan.policy.accept.add_all(risks_of_split(state));
  if (expects_short_outage(step.node)) plan.policy.accept.add(cluster::kStreamOffline.id);

  gates::Lag lag;
  gates::RecoveryWatch recovery;
  const auto on_results = [&, restarted = last_restarted(state)](const auto& results,
                                                                 const std::string& cause) {
    const bool is_met = gates::all_met(results);
    // Prefer the recovery progress. Unmet conditions are only symptoms, often on other servers.
    if (auto progress = recovery.describe(); !is_met && !progress.empty()) {
      report_progress(step, std::move(progress));
    } else {
      report_conditions(step, results, cause);
    }
    lag = recovery.lag_of(restarted);
    if (is_met || continues_through_split(plan, lag)) lag = {};
  };

  const auto check = [&, started = context_.clock.now()]() -> StepResult {
    // A server that has been restarted gets its verdict even if another one has crashed.
    if (auto no_crash = check_no_crash(step); !no_crash && !(own_check && step.restarts_member()))
      return no_crash;
    if (std::ranges::contains(step.gate->conditions, "no-stream-data-lost"))
      cluster::check_stores(context_.plan, context_.poller, state.before);
    const auto tunnels = net::tunnel_status(context_.plan.nodes);
    if (tunnels.is_lost() && context_.clock.now() - started >= net::TunnelStatus::kTimeout)
      return Error(ErrorCode::io, tunnels.failure);
    if (lag.cannot_rejoin() && lag.without_progress >= gates::kMaxTimeWithoutProgress)
      return cannot_rejoin(lag);
    return own_check ? own_check() : StepResult();
  };

  StepResult passed;
  gates::GateRequest request{
      .plan = plan,
      .step = step,
      .before = state.before,
      .stop = stop,
      .on_results = on_results,
      .find_failure = [&] { return (passed = check()) ? "" : passed.failure().error.what; },
      .last_change = last_change_,
      .recovery = &recovery};
  add_provisions(request, state);
  const auto result = context_.wait_at_gate(request);
  platform::invalidate_cached_facts();

  if (passed) passed = result.status(*step.gate);
  if (passed) return {};
  auto& failure = passed.failure();
  if (failure.error.code == ErrorCode::timeout && lag.cannot_rejoin()) {
    failure = cannot_rejoin(lag);
  } else if (failure.error.code == ErrorCode::timeout && result.blames_change && own_check &&
             step.applies_change()) {
    failure = {failure.error, Evidence::failed_health_check, step.node};
  }
  failure.has_waited = true;
  failure.lag = lag;
  return passed;
}

// If the run may continue through a replica split, adds the risks that health gates should ignore
// to the plan.
bool StepRunner::continues_through_split(plan::Plan& plan, const gates::Lag& lag) {
  if (!lag.is_stuck() || !lag.is_only_cut_off) return false;
  const auto splits = note_split(recorder_.state(), lag);
  if (splits.empty() || !recorder_.record({.data = FindingsRecorded{splits}})) return false;
  plan.policy.accept.add_all(risks_of_split(recorder_.state()));
  return true;
}

Result<void> StepRunner::return_leaders(const playbook::Step& step,
                                        const std::vector<cluster::Stall>& stalls,
                                        const std::stop_token& stop) {
  constexpr auto kTimeout = std::chrono::seconds(10);
  ActionCall call(*this, step, stop);
  auto& context = call.context;
  const base::ProgressScope scope([&](const auto& text) { report_progress(step, text); });

  cluster::LeaderMoves moves;
  findings::Findings notes;
  for (const auto& stall : stalls) {
    moves[stall.key] = stall.previous_leader;
    notes.push_back(kLeaderReturned.at(
        cluster::path_of(stall.key),
        fmt::format("The consumer has stalled; moving its leadership back to {}.",
                    stall.previous_leader)));
  }
  TRY(recorder_.record({.step = step.id, .data = FindingsRecorded{notes}}));

  context.add_note = [&](const std::string& note) { report_progress(step, note); };
  return actions::run_best_effort(
      context,
      {.failure = "leadership could not be moved back to the previous leader",
       .attempt = [&] { return actions::transfer_leaders(context, moves, kTimeout); }});
}

Result<void> StepRunner::resume_copies(const playbook::Step& step,
                                       const actions::GroupKeys& streams,
                                       const std::stop_token& stop) {
  ActionCall call(*this, step, stop);
  auto& context = call.context;
  const base::ProgressScope scope([&](const auto& text) { report_progress(step, text); });
  context.add_note = [&](const std::string& note) { report_progress(step, note); };
  return actions::run_best_effort(
      context, {.failure = "the mirror or source has not resumed", .attempt = [&] {
                  return actions::restart_stalled_sources(context, streams);
                }});
}

StepResult StepRunner::wait_for_other_nodes(const playbook::Step& step,
                                            base::nanoseconds stable_for,
                                            const std::stop_token& stop) {
  auto check = step;
  check.gate = {.name = kOtherNodesHealthy,
                .conditions = {kOtherNodesHealthy},
                .stable_for = stable_for,
                .timeout = context_.plan.policy.gates.timeout};
  return wait_at_gate(check, stop);
}

Result<void> StepRunner::wait_for_quorum_without_node(const playbook::Step& step,
                                                      const std::stop_token& stop) {
  playbook::Step check{.id = step.id, .action = playbook::kWait, .node = step.node};
  check.gate = {.name = "quorum",
                .conditions = {gates::kQuorumConditions.begin(), gates::kQuorumConditions.end()},
                .stable_for = {},
                .timeout = std::min(gates::kGracePeriod, context_.plan.policy.gates.timeout)};
  return context_
      .wait_at_gate({.plan = context_.plan,
                     .step = check,
                     .before = recorder_.state().before,
                     .stop = stop,
                     .on_results =
                         [&](const auto&, const std::string& cause) {
                           if (!cause.empty()) report_progress(step, cause);
                         }})
      .status(*check.gate);
}

StepResult StepRunner::wait_for_recovery(const playbook::Step& step,
                                         base::nanoseconds timeout,
                                         const std::stop_token& stop) {
  playbook::Step check{.id = step.id, .action = playbook::kWait, .node = {}, .args = step.args};
  check.gate = {.name = "recovered",
                .conditions = {"healthz-ok"},
                .stable_for = context_.plan.policy.gates.stable_for,
                .timeout = timeout};
  return wait_at_gate(check, stop);
}

Result<void> StepRunner::wait_for_ready_peers(const playbook::Step& step,
                                              const std::stop_token& stop) {
  ActionCall call(*this, step, stop);
  auto& context = call.context;
  const base::ProgressScope scope([&](const auto& text) { report_progress(step, text); });
  auto& executor = *context_.executors.at(step.node);
  std::string unready;
  base::Wait wait{.timeout = context_.plan.policy.gates.timeout};
  const auto are_ready = [&]() -> Result<bool> {
    unready = TRY(executor.find_unready_peers());
    wait.progress = fmt::format("{}: waiting because {}", step.node, unready);
    return unready.empty() || TRY(can_ignore_unready_peers(context_, step.node));
  };
  if (!TRY(context.wait_until(wait, are_ready)))
    return Error(ErrorCode::timeout, fmt::format("{} was not stopped: {}", step.node, unready));
  // Check for external changes made during the wait.
  auto change = executor.find_external_change();
  return change.empty() ? Result<void>() : Error(ErrorCode::refused, std::move(change));
}

// Repeats the gates that the node's earlier steps passed, such as safe-to-stop, because draining
// may have taken a long time. Skipped when recovering a failed node, whose quorum check is part of
// that decision (incident.h).
StepResult StepRunner::wait_until_safe_to_stop(const playbook::Step& step,
                                               const std::stop_token& stop) {
  const auto& state = recorder_.state();
  if (step.is_undo() && state.phase_of(step.node) != NodePhase::rolling_back)
    return exits_.expect_exit(step.node);

  // No group depends on a server that is out of service (I39). The quorum conditions need the
  // server's own report, so healthy peers must do for a silent one.
  bool checks_quorum = context_.plan.is_member(step.node);
  if (playbook::operation_of(state.steps).restarts_faulty_server) {
    const auto diagnosis = cluster::diagnose(context_.poller.fetch(), step.node);
    if (diagnosis.is_out_of_service()) {
      TRY(guard_.before_effect(step));
      return exits_.expect_exit(step.node);
    }
    checks_quorum = !diagnosis.is_unknown();
  }

  auto check = step;
  check.gate = {.name = kOtherNodesHealthy,
                .conditions = {kOtherNodesHealthy},
                .stable_for = {},
                .timeout = context_.plan.policy.gates.timeout};
  auto& gate = *check.gate;
  if (checks_quorum)
    gate.conditions.insert(
        gate.conditions.end(), gates::kQuorumConditions.begin(), gates::kQuorumConditions.end());
  playbook::add_earlier_conditions(gate, state.steps, step);

  cluster::sample_stores(context_.plan, context_.poller, step.node);
  auto passed = wait_at_gate(check, stop);
  if (passed) passed = check_no_crash(step);
  if (!passed) {
    passed.failure().error.what.insert(0, step.node + " was not stopped: ");
    return passed;
  }
  TRY(record_data_at_stop(step.node));
  TRY(guard_.before_effect(step));
  return exits_.expect_exit(step.node);
}

// Records the JetStream state before a stop, using the poll that passed the last gate.
Result<void> StepRunner::record_data_at_stop(const std::string& node) {
  const auto& before = recorder_.state().before;
  const auto first = before.find(cluster::kWholeCluster);
  const auto own = before.find(node);
  if (first == before.end() || !first->second.jetstream || own == before.end() ||
      !own->second.has_jetstream)
    return {};
  cluster::Baseline baseline;
  baseline[node].at_stop = cluster::make_later_baseline(
      context_.poller.cached(), *first->second.jetstream, recorder_.state().at_last_stop);
  return recorder_.record({.data = BaselineRecorded{std::move(baseline)}});
}

StepResult StepRunner::apply_and_wait(const playbook::Step& step, const std::stop_token& stop) {
  attempt_ = {};
  TRY(guard_.before_effect(step));
  auto applied = apply(step, stop);
  if (playbook::outdates_samples(step)) last_change_ = context_.clock.now();
  if (!applied) platform::invalidate_cached_facts();
  if (applied) applied = wait_at_own_gate(step, stop);
  if (!applied) TRY(check_started_server(step, applied.failure()));
  return applied;
}

// Ends the wait early if the started server exits, or if the action finds why the gate cannot pass.
StepResult StepRunner::wait_at_own_gate(const playbook::Step& step, const std::stop_token& stop) {
  const auto* action = TRY(find_action(step));
  const auto check_server_runs = watch_started_server(step);
  auto diagnosed_at = context_.clock.now();
  auto passed = wait_at_gate(step, stop, [&]() -> StepResult {
    if (action->diagnose && context_.clock.now() - diagnosed_at >= kDiagnosisInterval) {
      ActionCall call(*this, step, stop);
      TRY(action->diagnose(call.context));
      diagnosed_at = context_.clock.now();
    }
    return check_server_runs();
  });
  if (!passed && passed.failure().progress == Progress::incomplete)
    passed.failure().progress = Progress::applied;
  return passed;
}

Result<void> StepRunner::record_start(const playbook::Step& step) {
  return recorder_.record({.step = step.id,
                           .node = step.node,
                           .text = playbook::to_line(step),
                           .data = StepStarted{step.type().changes()}});
}

StepResult StepRunner::execute(const playbook::Step& step, const std::stop_token& stop) {
  TRY(find_action(step));
  base::log::info("{}: started", step.id);
  last_progress_.clear();
  last_progress_at_.reset();
  similar_progress_at_.clear();

  TRY(record_start(step));

  const base::ProgressScope scope([&](const auto& text) { report_progress(step, text); });
  auto done = apply_and_wait(step, stop);
  if (!done && done.failure().progress == Progress::start_failed && step.restarts_member() &&
      !step.is_undo()) {
    report_progress(step, done.failure().error.what + "; retrying the start");
    const bool is_recorded = attempt_.started.has_value();
    done = apply_and_wait(step, stop);
    if (done && !is_recorded) TRY(exits_.record_exit_of_started(step.node, {}, true));
  }

  // If the step's commands were canceled, its result is unreliable. Report the cancellation
  // instead.
  if (const auto running = base::check_canceled(); !running) done = running;
  TRY(record_disruptions(step));
  TRY(exits_.end_step(done && step.restarts_member() ? attempt_.started : std::nullopt));
  if (!done) {
    // Record the last poll: the error has only the main cause, and progress events are
    // rate-limited.
    const auto& wait = attempt_.last_wait;
    if (!wait.text.empty() && done.failure().error.what.contains(wait.text))
      static_cast<void>(recorder_.record(wait));
    add_notes(done.failure().error);
    return done;
  }
  return recorder_.record({.step = step.id,
                           .node = step.node,
                           .text = base::join(attempt_.notes, "; "),
                           .data = StepFinished{attempt_.verdict}});
}

Result<void> StepRunner::record_disruptions(const playbook::Step& step) {
  const auto counts = context_.disruptions->end_step();
  if (counts == actions::Disruptions::Counts()) return {};
  return recorder_.record({.step = step.id, .node = step.node, .data = DisruptionsCaused{counts}});
}

void StepRunner::add_notes(Error& error) const {
  const auto* separator = !error.what.contains('\n') ? "; " : "\n";
  for (const auto& note : attempt_.notes)
    error.what += separator + note;
}

}  // namespace run
