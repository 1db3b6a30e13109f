// SPDX-License-Identifier: Apache-2.0
#include "run/ending.h"

#include "actions/clients/reconnects.h"
#include "actions/jetstream/replica_conflicts.h"
#include "backup/way_back.h"
#include "base/log.h"
#include "base/text.h"
#include "checks/jetstream_checks.h"
#include "cluster/cluster_diagnosis.h"
#include "cluster/damage.h"
#include "cluster/data_loss.h"
#include "cluster/io/compare_streams.h"
#include "cluster/restart_risks.h"
#include "platform/for_each_node_parallel.h"
#include "run/consumer_recovery.h"
#include "run/control_request.h"
#include "run/impact.h"
#include "run/known_backups.h"
#include "run/provisions/leftovers.h"
#include "run/recovery_options.h"
#include "run/status.h"
#include "run/way_back.h"

#include <algorithm>
#include <ranges>

#include <fmt/format.h>

namespace run {

namespace {

ConsumerReport report_consumers(const RunnerContext& context) {
  auto report =
      context.consumer_recovery != nullptr ? context.consumer_recovery->report() : ConsumerReport();
  const auto delays = context.flows->consumer_delays();
  for (const auto& consumer : delays.stalled) {
    if (!std::ranges::contains(report.stalled, consumer)) report.stalled.push_back(consumer);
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
cluster::Baseline read_final_streams(const Execution& run,
                                     const cluster::Snapshot& now,
                                     Reason reason) {
  const auto& state = run.state();
  const auto before = state.before.find(cluster::kWholeCluster);
  if (before == state.before.end() || !before->second.jetstream) return {};

  auto& poller = run.context.poller;
  cluster::Baseline result;
  auto& last = result[cluster::kWholeCluster].jetstream;
  last = cluster::make_later_baseline(now, *before->second.jetstream, state.at_last_stop);
  if (reason != Reason::succeeded && !is_rolled_back(reason)) return result;

  // Compare inconclusive streams again, because an in-flight message may explain the difference.
  const auto is_in_doubt = [&](const std::string& key) {
    return last->streams.contains(key) && last->streams.at(key).is_in_doubt;
  };
  const auto again =
      cluster::compare_streams(poller, {&state.accepted, &state.before}, {}, is_in_doubt);
  const auto groups = cluster::shared_raft_groups(now);
  for (auto& [key, stream] : last->streams)
    stream.is_in_doubt =
        again.unknown.contains(key) || again.damages.contains(key) ||
        !cluster::are_removals_compared(now, *before->second.jetstream, groups->at(key));
  return result;
}

// Returns whether a host or platform has failed one of the requests that a rollback makes too.
bool has_request_failed(const RunState& state, const Outcome& outcome) {
  if (outcome.reason == Reason::connection_lost) return true;
  const auto* step = state.failed ? state.find(*state.failed) : nullptr;
  const auto& failure = outcome.failure;
  return step != nullptr && step->type().changes() && !step->type().is_opaque() && failure &&
         failure->evidence == Evidence::none && !failure->has_waited &&
         failure->progress != Progress::pending && !failure->needs_acceptance();
}

std::vector<std::string> find_faulty_servers(const Execution& run,
                                             const std::vector<cluster::Diagnosis>& faults,
                                             const Outcome& outcome) {
  auto names = run.state().crashed;
  std::erase_if(names, [&](const auto& node) {
    return run.context.plan.policy.accept.covers(kServerCrashed.id, node);
  });
  for (const auto& fault : faults) {
    if (fault.is_unavailable() && fault.is_at_fault()) names.insert(fault.node);
  }
  if (outcome.failure && !outcome.failure->server.empty()) names.insert(outcome.failure->server);
  return {names.begin(), names.end()};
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

findings::Findings find_skipped_messages(const cluster::FlowTracker& flows) {
  findings::Findings found;
  for (const auto& consumer : flows.consumers_in_doubt())
    found.push_back(cluster::kMessagesSkipped.at(
        consumer, "The consumer may have missed messages while it was stalled."));
  return found;
}

// Only a leader reports a stream or consumer, and a server that is not healthy may omit its own.
bool lists_all_streams(const Execution& run, const cluster::Snapshot& now) {
  const auto reports_all = [&](const plan::Node& node) {
    return cluster::diagnose(now, node.name).is_healthy();
  };
  return std::ranges::all_of(run.context.plan.nodes, reports_all) && run.check_complete(now);
}

// Adds what the run has seen of the applications and the streams.
void add_measurements(Ending& ending, Execution& run, const Outcome& outcome) {
  const auto applications = actions::count_applications(run.recorder.directory());
  ending.applications = {.expected = applications.expected,
                         .reconnected = applications.reconnected,
                         .instances = applications.instances,
                         .instances_reconnected = applications.instances_reconnected};
  ending.canary = run.canary.summarize(outcome.reason, outcome.risks);
  ending.consumers = report_consumers(run.context);
  if (run.options.traffic) ending.traffic = run.options.traffic();
  const auto now = run.context.poller.cached();
  ending.jetstream = read_final_streams(run, now, outcome.reason);
  ending.is_jetstream_partial = !ending.jetstream.empty() && !lists_all_streams(run, now);
}

// Also notes the run's own backups for later runs.
void add_restore_commands(Ending& ending, const Execution& run) {
  const auto& plan = run.context.plan;
  const auto state_dir = run.recorder.directory().parent_path().parent_path();
  std::set<std::string> roots;
  for (const auto& saved : findings::with_id(run.state().findings, backup::kBackupSaved.id)) {
    if (roots.insert(saved.subject).second) remember_backup(state_dir, plan, saved.subject);
  }
  ending.impact.append_range(describe_restores(state_dir, plan, run.state(), ending));
}

// Returns the manual follow-up tasks for the restarted members, without duplicates (I26).
std::vector<std::string> collect_follow_ups(const Execution& run) {
  const auto now = run.context.poller.cached();
  std::vector<const plan::Node*> nodes;
  auto restarted = run.state().footprint().restarted;
  if (const auto& earlier = run.state().predecessor)
    restarted.insert_range(std::views::keys(earlier->server_ids));
  for (const auto& node : run.context.plan.nodes) {
    const auto* sample = now.find(node.name);
    // Skip unresponsive servers: their hosts may be down, which would delay the end of the run.
    if (sample != nullptr && !sample->varz) continue;
    if (restarted.contains(node.name)) nodes.push_back(&node);
  }
  return platform::collect_sentences(nodes, [&](const plan::Node& node) {
    return run.context.executors.at(node.name)->manual_follow_ups();
  });
}

// Removes what a finished run no longer needs. Returns what remains for the operator (I16).
std::vector<std::string> clean_up(Execution& run, const Outcome& outcome) {
  auto left = clean_up_provisions(run, outcome);
  if (!outcome.is_final) return left;
  if (outcome.reason == Reason::succeeded) {
    for (const auto& note : findings::with_id(run.state().findings, checks::kStillReferenced.id))
      left.push_back(note.what);
  }
  if (const auto& paused = run.state().paused_run; paused && run.state().scaled.empty()) {
    left.push_back(fmt::format("The run started by {} is still paused. To continue it:\n  {}",
                               paused->user,
                               command_line(run.state().state_dir, {"resume", paused->run})));
  }
  return left;
}

// Releases the lease, and completes the history. Returns what remains for the operator.
base::Result<std::vector<std::string>> leave_cluster(Execution& run, const Outcome& outcome) {
  const bool had_record = run.state().is_recorded;
  const bool had_lease = run.leases.is_held();
  const auto unreleased = TRY(run.release_lease(outcome));
  std::vector<std::string> left;
  if (outcome.is_final && had_record && !unreleased.empty()) {
    left.push_back(
        fmt::format("The lease could not be removed from {}. It expires within {}, but this run "
                    "will show as unfinished until the next run.",
                    base::join(unreleased, ", "),
                    base::format_duration(Leases::kDuration)));
  }
  if (!outcome.is_recorded) return left;
  if (had_lease) left.push_back(run.history.finish(outcome.reason, unreleased));
  if (outcome.reason == Reason::superseded) run.history.follow_successor();
  return left;
}

// A request takes effect at a safe point, which the run may not have reached.
std::string describe_open_request(const Execution& run, const Outcome& outcome) {
  const auto open = run.options.pending_request ? run.options.pending_request() : std::nullopt;
  if (!open || open->request == ControlRequest::pause || open->request == run.state().request)
    return {};
  if (open->request == ControlRequest::abort && leads_to_next_hop(run.state(), outcome.reason))
    return {};  // it takes effect between the hops
  return fmt::format("The {} requested by {} was not carried out, because the run {} first.",
                     name_of(open->request),
                     open->by,
                     outcome.is_final ? "ended" : "stopped");
}

}  // namespace

base::Result<Outcome> record_ending(Execution& run, Outcome outcome) {
  const auto& state = run.state();
  run.hold_members();
  outcome = unless_replicas_conflict(run, std::move(outcome));
  const auto now = run.context.poller.cached();
  // Another run may have stopped a server, and a lost connection says nothing about any.
  const bool can_diagnose =
      outcome.is_recorded && !run.leases.conflict() && outcome.reason != Reason::locked &&
      outcome.reason != Reason::connection_lost && outcome.reason != Reason::interrupted;
  auto problems = can_diagnose ? TRY(run.exits.diagnose(now)) : std::vector<cluster::Diagnosis>();
  // The run must not succeed if a server has crashed since the final verification (I37).
  if (const auto no_crash = run.exits.check_no_crash();
      !no_crash && outcome.reason == Reason::succeeded)
    outcome = Outcome::paused(Reason::step_failed, no_crash.failure().error.what)
                  .after(no_crash.failure());
  if (can_diagnose) {
    for (auto& problem : cluster::diagnose_cluster(run.context.plan, now)) {
      if (!problem.is_transient()) problems.push_back(std::move(problem));
    }
  }

  drop_symptoms(outcome.risks, problems);
  Ending ending{.reason = outcome.reason, .risks = outcome.risks};
  base::log::info("the run {}: {}", outcome.is_final ? "ends" : "pauses", id_of(outcome.reason));
  ending.rollback = run.find_rollback_obstacles(
      problems,
      can_diagnose && outcome.reason != Reason::succeeded && !is_rolled_back(outcome.reason));
  ending.rollback.needs_repair |= has_request_failed(state, outcome);
  ending.faulty_servers = find_faulty_servers(run, problems, outcome);
  run.context.flows->observe(now, run.context.clock.now());  // the sampler may not have seen it yet
  ending.outages = run.context.flows->outages();
  ending.outages.merge(state.ending.outages);

  const auto doubts = find_skipped_messages(*run.context.flows);
  if (!doubts.empty() && outcome.is_recorded)
    TRY(run.recorder.record({.data = FindingsRecorded{doubts}}));

  if (!run.leases.conflict()) {
    ending.impact = describe_impact(state,
                                    ending,
                                    {.failure = outcome.failure,
                                     .stalls = run.context.flows->stalls(),
                                     .problems = problems,
                                     .now = now,
                                     .kept_for_quorum = outcome.kept_for_quorum});
    ending.remedies = cluster::commands_of(problems);
    ending.follow_ups = clean_up(run, outcome);
    std::ranges::move(collect_follow_ups(run), std::back_inserter(ending.follow_ups));
    if (is_rolled_back(outcome.reason))
      ending.follow_ups.push_back(describe_servers_not_rolled_back(state));
  }
  add_measurements(ending, run, outcome);
  add_restore_commands(ending, run);

  // Release the leases first: after the final event no process would release them.
  auto left = TRY(leave_cluster(run, outcome));
  std::ranges::move(left, std::back_inserter(ending.follow_ups));
  ending.follow_ups.push_back(describe_open_request(run, outcome));
  std::erase(ending.follow_ups, "");

  if (outcome.is_recorded) TRY(run.steps.record_disruptions());
  const auto data = outcome.is_final ? EventData(RunFinished{ending}) : RunPaused{ending};
  if (outcome.is_recorded) TRY(run.recorder.record({.text = outcome.text, .data = data}));
  return outcome;
}

}  // namespace run
