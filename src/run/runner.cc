// SPDX-License-Identifier: Apache-2.0
#include "run/runner.h"

#include "actions/clients/reconnects.h"
#include "actions/common/best_effort.h"
#include "actions/common/server.h"
#include "actions/jetstream/replica_conflicts.h"
#include "base/contains.h"
#include "base/log.h"
#include "base/text.h"
#include "base/wait.h"
#include "checks/check_table.h"
#include "checks/jetstream_checks.h"
#include "checks/late_incompatibility.h"
#include "cluster/cluster_diagnosis.h"
#include "cluster/damage.h"
#include "cluster/data_loss.h"
#include "cluster/io/compare_streams.h"
#include "cluster/restart_risks.h"
#include "cluster/snapshot_summary.h"
#include "plan/temp_node.h"
#include "platform/fact_cache.h"
#include "platform/for_each_node_parallel.h"
#include "platform/platform.h"
#include "playbook/maintenance.h"
#include "playbook/operation_type.h"
#include "playbook/playbook.h"
#include "playbook/reload.h"
#include "playbook/reorder_nodes.h"
#include "run/approval.h"
#include "run/consumer_recovery.h"
#include "run/impact.h"
#include "run/recovery_options.h"
#include "run/status.h"

#include <algorithm>
#include <iterator>
#include <map>

#include <fmt/format.h>

namespace run {

using base::Error;
using base::ErrorCode;
using base::Result;
using playbook::Step;

namespace {

ConsumerReport report_consumers(const RunnerContext& context) {
  auto report =
      context.consumer_recovery != nullptr ? context.consumer_recovery->report() : ConsumerReport();
  const auto delays = context.flows->consumer_delays();
  for (const auto& consumer : delays.stalled) {
    if (!base::contains(report.stalled, consumer)) report.stalled.push_back(consumer);
  }
  report.longest_pause = std::chrono::duration_cast<base::milliseconds>(delays.longest);
  report.paused_consumer = delays.longest_of;
  return report;
}

// A run that has kept conflicting replicas does not exit with 0, even if it was aborted (I31).
Outcome unless_replicas_conflict(const Execution& run, Outcome outcome) {
  if (!outcome.is_recorded || exit_code_of(outcome.reason) != kSuccess) return outcome;
  std::map<std::string, findings::Finding> latest;
  for (const auto& found :
       findings::with_id(run.state().findings, actions::kConflictingReplicas.id))
    latest[found.subject] = found;
  findings::Findings open;
  for (const auto& [key, original] : run.state().scaled) {
    if (const auto at = latest.find(cluster::path_of(key)); at != latest.end())
      open.push_back(at->second);
  }
  const auto passed = findings::refusal(open, run.context.plan.policy.accept);
  if (passed) return outcome;
  return Outcome::finished(Reason::replicas_kept, passed.error().what)
      .unless_accepted(passed.error().risks);
}

// Returns the state of the streams for the summary; empty without JetStream.
cluster::Baseline read_final_streams(const Execution& run, Reason reason) {
  const auto& state = run.state();
  const auto before = state.before.find(cluster::kWholeCluster);
  if (before == state.before.end() || !before->second.jetstream) return {};

  auto& poller = run.context.poller;
  cluster::Baseline result;
  auto& last = result[cluster::kWholeCluster].jetstream;
  last =
      cluster::make_later_baseline(poller.cached(), *before->second.jetstream, state.at_last_stop);
  if (reason != Reason::succeeded && !is_rolled_back(reason)) return result;

  // Compare inconclusive streams again, because an in-flight message may explain the difference.
  const auto is_in_doubt = [&](const std::string& key) {
    return last->streams.contains(key) && last->streams.at(key).is_in_doubt;
  };
  const auto again =
      cluster::compare_streams(poller, {&state.accepted, &state.before}, {}, is_in_doubt);
  for (auto& [key, stream] : last->streams)
    stream.is_in_doubt = again.unknown.contains(key) || again.damages.contains(key);
  return result;
}

// The summary must not suggest a rollback that would be refused. The full checks are slow, so they
// run only after a failure.
void preview_rollback(const Execution& run,
                      const std::vector<cluster::Diagnosis>& faults,
                      Ending& ending) {
  ending.is_rollback_blocked = run.is_rollback_blocked();
  if (ending.is_rollback_blocked ||
      (ending.reason != Reason::step_failed && ending.reason != Reason::clients_missing &&
       ending.reason != Reason::application_errors))
    return;
  for (const auto& obstacle : run.find_rollback_obstacles(faults)) {
    ending.is_rollback_blocked |= obstacle.severity == findings::Severity::error;
    ending.rollback_risks.push_back(findings::entry_for(obstacle));
  }
}

// Returns whether a rollback would wait for a fault. It starts a changed server that is down, and
// replaces one that has not come up.
bool blocks_rollback(const RunState& state, const cluster::Diagnosis& fault) {
  if (!fault.is_unavailable()) return fault.is_about_links();
  if (fault.health == cluster::Health::down)
    return !base::contains(nodes_to_roll_back(state), fault.node);
  return fault.health == cluster::Health::isolated ||
         state.phase_of(fault.node) != NodePhase::restarting;
}

// Returns whether a host or platform has failed one of the requests that a rollback makes too.
bool has_request_failed(const RunState& state, const Outcome& outcome) {
  const auto* step = state.failed ? state.find(*state.failed) : nullptr;
  const auto& failure = outcome.failure;
  return step != nullptr && step->type().changes() && !step->type().is_opaque() && failure &&
         failure->evidence == Evidence::none && !failure->has_waited &&
         failure->progress != Progress::pending && failure->error.risks.empty();
}

std::vector<std::string> find_faulty_servers(const Execution& run,
                                             const std::vector<cluster::Diagnosis>& faults,
                                             const Outcome& outcome) {
  auto names = run.state().crashed;
  std::erase_if(names, [&](const auto& node) {
    return run.context.plan.policy.accept.covers(kServerCrashed.id, node);
  });
  for (const auto& fault : faults) {
    if (fault.is_unavailable()) names.insert(fault.node);
  }
  if (outcome.failure && !outcome.failure->server.empty()) names.insert(outcome.failure->server);
  return {names.begin(), names.end()};
}

// Returns the lasting problems that are not about one server.
std::vector<cluster::Diagnosis> find_lasting_problems(const Execution& run,
                                                      const cluster::Snapshot& now) {
  auto problems = cluster::diagnose_cluster(run.context.plan, now);
  std::erase_if(problems, [](const auto& problem) { return problem.is_transient(); });
  return problems;
}

// A replica that is cut off from its leader looks damaged, but needs neither a repair nor an
// acceptance. A resumed run compares the replicas again.
void drop_symptoms(std::vector<std::string>& risks,
                   const std::vector<cluster::Diagnosis>& problems) {
  if (std::ranges::count(problems, cluster::Health::no_route, &cluster::Diagnosis::health) == 0)
    return;
  std::erase_if(risks, [](const auto& risk) {
    const auto id = findings::id_of(risk);
    return id == cluster::kStreamDamaged.id || id == cluster::kStreamUnhealthy.id;
  });
}

findings::Findings find_skipped_messages(const cluster::FlowWatch& flows) {
  findings::Findings found;
  for (const auto& consumer : flows.consumers_in_doubt())
    found.push_back(cluster::kMessagesSkipped.at(
        consumer, "The consumer may have missed messages while it was stalled."));
  return found;
}

cluster::Outages outages_so_far(const Execution& run) {
  auto outages = run.context.flows->outages();
  const auto& events = run.recorder.events();
  const auto paused = std::find_if(events.rbegin(), events.rend(), std::mem_fn(&Event::ending));
  if (paused != events.rend()) outages.merge(paused->ending()->outages);
  return outages;
}

// Adds what the run has seen of the applications and the streams.
void add_measurements(Ending& ending, Execution& run, const Outcome& outcome) {
  const auto applications = actions::count_applications(run.recorder.directory());
  ending.applications = {.expected = applications.expected,
                         .reconnected = applications.reconnected,
                         .instances = applications.instances,
                         .instances_reconnected = applications.instances_reconnected};
  ending.canary = run.summarize_canary(outcome);
  ending.consumers = report_consumers(run.context);
  if (run.options.traffic) ending.traffic = run.options.traffic();
  ending.jetstream = read_final_streams(run, outcome.reason);
}

}  // namespace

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
  return end(TRY(std::move(outcome)));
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
  const auto done = execute(step);
  if (done && step.action == playbook::kVerify) verified_exits_ = state().exits.size();
  if (!done)
    return incidents_.handle_failure(
        step, done.failure(), Attempt::first, run_.context.clock.now() - started);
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
  if (started.contains(next.node) && !next.type().restarts_member()) return false;
  const auto view = cluster::observe(run_.context.plan, now);
  const auto order = playbook::reorder_remaining(state().steps, started, view);
  if (!order) return false;
  TRY(run_.recorder.record({.text = order->reason, .data = OrderChanged{order->nodes}}));
  return true;
}

// A node in progress is completed first, and a stream under repair gets its replicas back, unless an
// immediate stop is requested.
Result<EarlyOutcome> Runner::stop_if_requested() {
  const auto& options = run_.options;
  const auto& next = *state().remaining_steps().front();
  const bool restores_copies = actions::has_shrunk(state().scaled) &&
                               next.type().effect == playbook::Effect::rebuilds_replicas;
  if (!state().node_in_progress().empty() || restores_copies) {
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

  const bool changes_member =
      step.type().changes() && step.is_of_member() && !step.type().changes_replicas();
  const auto phase = state().phase_of(step.node);
  if (changes_member && phase == NodePhase::pending) {
    TRY(run_.run_with_retries(
        step, run_.options.graceful, [&](const auto& stop) { return prepare_change(step, stop); }));
  } else if (step.type().restarts_member() && phase < NodePhase::restarting &&
             playbook::has_effect(state().steps, playbook::Effect::runs_command)) {
    TRY(check_config(step.node));  // a command may have edited the config (I5)
    if (step.action == playbook::kRebootHost) TRY(renew_baseline(step));
  }

  TRY(base::check_canceled());
  // A node in progress is completed before a graceful stop takes effect; elsewhere the run stops at
  // the first request.
  const bool completes_node = changes_member || !state().node_in_progress().empty();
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
  const auto& steps = state().steps.list;
  if (std::ranges::find(steps, playbook::kPreflight, &Step::action) == steps.end()) return {};
  const auto found = checks::check_nodes(checks::CheckPhase::before_node,
                                         context.plan,
                                         state().steps,
                                         {node},
                                         state().before,
                                         {context.executors, context.poller});
  return findings::refusal(found, context.plan.policy.accept);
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

// Returns the manual follow-up tasks for the restarted members, without duplicates (I26).
std::vector<std::string> Runner::collect_follow_ups() const {
  const auto now = run_.context.poller.cached();
  std::vector<const plan::Node*> nodes;
  const auto is_restarted = [&](const std::string& node) {
    return (state().predecessor && state().predecessor->server_ids.contains(node)) ||
           std::ranges::any_of(state().steps.list, [&](const Step& step) {
             return step.node == node && step.type().restarts_member() &&
                    state().ever_touched.contains(step.id);
           });
  };
  for (const auto& node : run_.context.plan.nodes) {
    const auto* sample = now.find(node.name);
    // Skip unresponsive servers: their hosts may be down, which would delay the end of the run.
    if (sample != nullptr && !sample->varz) continue;
    if (is_restarted(node.name)) nodes.push_back(&node);
  }
  return platform::collect_sentences(nodes, [&](const plan::Node& node) {
    return run_.context.executors.at(node.name)->manual_follow_ups();
  });
}

// Removes what a finished run no longer needs. Returns what remains for the operator (I16).
std::vector<std::string> Runner::clean_up(const Outcome& outcome) {
  std::vector<std::string> left;
  const bool has_shrunk = actions::has_shrunk(state().scaled);
  if (!outcome.is_final) {
    if (!state().scaled.empty())
      left.emplace_back(
          has_shrunk ? "A stream will have only one replica until the run is resumed or aborted."
                     : "Streams keep their additional replicas until the run ends.");
    return left;
  }

  if (has_shrunk) {
    left.push_back(fmt::format(
        "Replicas are missing for {}. The next run will add them, or you can add them with: {}",
        actions::name_groups(actions::keys_of(state().scaled)),
        actions::restore_commands(state().scaled, run_.recorder.directory())));
  } else if (outcome.reason == Reason::replicas_kept) {
    left.push_back(fmt::format("Additional replicas remain for {}. Do not remove them by hand.",
                               actions::name_groups(actions::keys_of(state().scaled))));
  } else if (!state().scaled.empty()) {
    left.push_back(
        fmt::format("Additional replicas remain for {}. The next run will remove them. To do it "
                    "yourself, wait until all replicas are current and identical, then run: {}",
                    actions::name_groups(actions::keys_of(state().scaled)),
                    actions::restore_commands(state().scaled, run_.recorder.directory())));
  }

  if (outcome.reason == Reason::succeeded) {
    for (const auto& note : findings::with_id(state().findings, checks::kStillReferenced.id))
      left.push_back(note.what);
  }
  if (const auto& paused = state().paused_run; paused && state().scaled.empty()) {
    left.push_back(fmt::format("The run started by {} is still paused. To continue it:\n  {}",
                               paused->user,
                               command_line(state().state_dir, {"resume", paused->run})));
  }

  if (const auto removed = run_.remove_temp_node_files(); !removed)
    left.push_back(removed.error().what);
  const auto& temp = run_.context.plan.temp_node;
  if (!temp || state().command != kUpgrade || exit_code_of(outcome.reason) == kRefused ||
      plan::is_watched_through_temp_node(run_.context.plan))
    return left;
  const auto now = run_.context.poller.fetch(cluster::Freshness::health(temp->node.name));
  const auto* sample = now.find(temp->node.name);
  const bool responds =
      sample != nullptr && sample->varz && sample->varz->server_name == temp->node.name;
  if (responds || (state().has_temp_node() && (sample == nullptr || !sample->refused))) {
    left.push_back(
        fmt::format("The temporary node {} {}. Remove it with: {}",
                    temp->node.name,
                    responds ? "is still running " + sample->varz->version : "may still be running",
                    command_line(state().state_dir, {"remove-temp-node", state().plan_file})));
  }
  return left;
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

// Records the outcome, with the traffic ledger and the final state of JetStream.
Result<Outcome> Runner::end(Outcome outcome) {
  outcome = unless_replicas_conflict(run_, std::move(outcome));
  const auto now = run_.context.poller.cached();
  // Another run may have stopped a server, and a lost connection says nothing about any.
  const bool can_diagnose =
      outcome.is_recorded && !run_.leases.conflict() && outcome.reason != Reason::locked &&
      outcome.reason != Reason::connection_lost && outcome.reason != Reason::interrupted;
  const auto faults =
      can_diagnose ? TRY(run_.exits.diagnose(now)) : std::vector<cluster::Diagnosis>();
  // The run must not succeed if a server has crashed since the final verification (I37).
  if (const auto no_crash = run_.exits.check_no_crash();
      !no_crash && outcome.reason == Reason::succeeded)
    outcome = Outcome::paused(Reason::step_failed, no_crash.failure().error.what)
                  .after(no_crash.failure());

  const auto problems =
      can_diagnose ? find_lasting_problems(run_, now) : std::vector<cluster::Diagnosis>();
  drop_symptoms(outcome.risks, problems);
  Ending ending{.reason = outcome.reason, .risks = outcome.risks};
  base::log::info("the run {}: {}", outcome.is_final ? "ends" : "pauses", id_of(outcome.reason));
  preview_rollback(run_, faults, ending);
  ending.faulty_servers = find_faulty_servers(run_, faults, outcome);
  const auto blocks = [&](const auto& fault) { return blocks_rollback(state(), fault); };
  ending.rollback_needs_repair = has_request_failed(state(), outcome) ||
                                 std::ranges::any_of(faults, blocks) ||
                                 std::ranges::any_of(problems, blocks);
  ending.outages = outages_so_far(run_);

  const auto doubts = find_skipped_messages(*run_.context.flows);
  if (!doubts.empty() && outcome.is_recorded)
    TRY(run_.recorder.record({.data = FindingsRecorded{doubts}}));

  if (!run_.leases.conflict()) {
    ending.impact = describe_impact(state(),
                                    {.reason = outcome.reason,
                                     .risks = outcome.risks,
                                     .stalls = run_.context.flows->stalls(),
                                     .lag = outcome.failure ? outcome.failure->lag : gates::Lag(),
                                     .faults = faults,
                                     .problems = problems,
                                     .outages = ending.outages,
                                     .now = now,
                                     .kept_for_quorum = outcome.kept_for_quorum,
                                     .is_rollback_blocked = ending.is_rollback_blocked});
    ending.remedies = cluster::commands_of(faults);
    std::ranges::move(cluster::commands_of(problems), std::back_inserter(ending.remedies));
    ending.follow_ups = clean_up(outcome);
    std::ranges::move(collect_follow_ups(), std::back_inserter(ending.follow_ups));
    auto mixed = is_rolled_back(outcome.reason) ? describe_servers_not_rolled_back(state()) : "";
    if (!mixed.empty()) ending.follow_ups.push_back(std::move(mixed));
  }

  add_measurements(ending, run_, outcome);

  // Release the leases first: after the final event no process would release them.
  const bool had_record = state().is_recorded;
  const auto unreleased = TRY(run_.release_lease(outcome));
  if (outcome.is_final && had_record && !unreleased.empty()) {
    ending.follow_ups.push_back(
        fmt::format("The lease could not be removed from {}. It expires within {}, but this run "
                    "will show as unfinished until the next run.",
                    base::join(unreleased, ", "),
                    base::format_duration(Leases::kDuration)));
  }

  const auto data = outcome.is_final ? EventData(RunFinished{ending}) : RunPaused{ending};
  if (outcome.is_recorded) TRY(run_.recorder.record({.text = outcome.text, .data = data}));
  return outcome;
}

}  // namespace run
