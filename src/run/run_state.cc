// SPDX-License-Identifier: Apache-2.0
#include "run/run_state.h"

#include "canary/analysis.h"
#include "cluster/data_loss.h"
#include "nats/version.h"
#include "playbook/maintenance.h"
#include "playbook/playbook.h"
#include "playbook/reload.h"
#include "playbook/reorder_nodes.h"
#include "run/exit_watch.h"

#include <algorithm>
#include <utility>

namespace run {

namespace {

constexpr const char* kNoDataLost = "no-stream-data-lost";

using playbook::kRestoreReplicas;
using playbook::Step;

// Returns the phase that a member has reached when a step of this stage begins.
NodePhase phase_at(playbook::Stage stage) {
  using enum playbook::Stage;
  if (stage == prepare) return NodePhase::preparing;
  if (stage == activate) return NodePhase::activated;
  return stage == restart ? NodePhase::restarting : NodePhase::pending;
}

// Each natsctl process measures only its own part of the run.
Ending with_totals(Ending ending, Ending earlier) {
  if (earlier.traffic)
    ending.traffic = *earlier.traffic += ending.traffic.value_or(probe::ProbeResult());
  auto& consumers = ending.consumers;
  std::ranges::move(earlier.consumers.disconnected, std::back_inserter(consumers.disconnected));
  if (earlier.consumers.longest_pause > consumers.longest_pause) {
    consumers.longest_pause = earlier.consumers.longest_pause;
    consumers.paused_consumer = earlier.consumers.paused_consumer;
  }
  return ending;
}

void add_person(std::vector<std::string>& people, const std::string& person) {
  if (!person.empty() && !std::ranges::contains(people, person)) people.push_back(person);
}

// Applies the data of one event to the state.
struct Transition {
  RunState& state;
  const Event& event;

  void operator()(const RunStarted& started) const {
    state.run = event.run;
    state.cluster = started.cluster;
    state.playbook = started.playbook;
    state.release = started.release;
    state.verified = started.verified;
    state.changes = started.changes;
    state.command = started.command;
    state.plan_file = started.plan_file;
    state.arguments = started.arguments;
    state.cluster_arguments = started.cluster_arguments;
    state.state_dir = started.state_dir;
    state.user = started.user;
    add_person(state.operators, started.user);
    state.is_rollback = started.is_rollback;
    state.controls = started.controls;
    state.steps = started.steps;
    state.started = event.time;
    state.predecessor = started.predecessor;
    state.paused_run = started.paused_run;

    if (!state.predecessor) return;
    state.scaled = state.predecessor->scaled;
    state.has_inherited_stop = state.predecessor->at_stop.has_value();
    state.may_have_missed_exit = !state.scaled.empty();
    // Inherit only those undo actions of the predecessor for which this run has a step.
    for (const auto& undo : state.predecessor->undo) {
      if (std::ranges::contains(playbook::action_types(), undo, &playbook::ActionType::undo) &&
          state.find_action(undo) != nullptr && !std::ranges::contains(state.undo, undo))
        state.undo.push_back(undo);
    }
  }

  void operator()(const HistoryExtended& facts) const {
    state.digests.insert(state.digests.end(), facts.digests.begin(), facts.digests.end());
    if (facts.handover) state.handover = facts.handover;
  }

  void operator()(const RecordChanged& changed) const { state.is_recorded = changed.exists; }

  void operator()(const FindingsRecorded& recorded) const {
    findings::append(state.findings, recorded.findings);
    findings::append(state.inconclusive,
                     findings::with_id(recorded.findings, canary::kInconclusive.id));
  }

  void operator()(const RisksAccepted& accepted) const { state.accepted.add_all(accepted.entries); }

  void operator()(const BaselineRecorded& recorded) const {
    for (const auto& [node, before] : recorded.baseline) {
      if (before.at_stop) {
        state.before[node].at_stop = before.at_stop;  // keep the rest of the node's baseline
        state.at_last_stop = before.at_stop;
      } else {
        state.before[node] = before;
      }
      if (!state.has_inherited_stop || node != state.predecessor->node_in_progress) continue;
      if (before.at_stop) {
        state.has_inherited_stop = false;
      } else {
        state.before[node].at_stop = state.predecessor->at_stop;
      }
    }
  }

  void operator()(const ClusterSampled& sample) const {
    for (auto& [cause, link] : state.broken_links) {
      if (!std::ranges::contains(sample.broken_links, cause)) link.since.reset();
    }
    for (const auto& cause : sample.broken_links) {
      auto& [since, longest] = state.broken_links[cause];
      since = since.value_or(event.time);
      longest = std::max<base::nanoseconds>(longest, event.time - *since);
    }
  }

  void operator()(const ServersObserved& observed) const {
    for (const auto& [node, server] : observed.servers)
      state.servers[node] = server;
  }

  void operator()(const ExitExpected&) const { state.servers.erase(event.node); }

  void operator()(const ServerExited& exited) const {
    state.servers.erase(event.node);
    state.exits.emplace_back(event.node, exited);
    if (exited.is_evidence_against_change()) state.crashed.insert(event.node);
  }

  void operator()(const OrderChanged& changed) const {
    state.steps.list = playbook::apply_node_order(state.steps.list, changed.order);
  }

  void operator()(const ReplicasRecorded& recorded) const {
    for (const auto& [key, original] : state.scaled) {
      if (!recorded.scaled.contains(key)) state.restored_at[key] = event.time;
    }
    state.scaled = recorded.scaled;
    if (!state.scaled.empty() && !std::ranges::contains(state.undo, kRestoreReplicas))
      state.undo.emplace_back(kRestoreReplicas);
  }

  void operator()(const LossRecorded& loss) const { state.newly_lost_messages = loss.lost; }

  void operator()(const StepStarted& started) const {
    state.current = event.step;
    for (const auto& node : std::exchange(state.crashed_before_pause, {}))
      state.crashed.erase(node);
    // Each change needs a new approval, because a playbook may change a node in several passes.
    if (started.changes) state.approved.erase(event.node);
    track_provision(step_of_event());
    const auto* step = state.find(event.step);
    if (step == nullptr) return;
    if (step->action == playbook::kAnalyzeCanary) state.inconclusive.clear();
    const auto& undo = step->type().undo;
    if (!step->is_read_only()) state.ever_touched.insert(event.step);
    if (step->is_of_member()) {
      state.nodes[step->node] = std::max(state.phase_of(step->node), phase_at(step->stage));
    } else if (!undo.empty() && !std::ranges::contains(state.undo, undo)) {
      state.undo.push_back(undo);
    }
  }

  void operator()(const PathContinued&) const {}  // see apply_to_path()

  void operator()(const PathStopped&) const {}

  void operator()(const StepSkipped&) const {}

  void operator()(const StepWaiting&) const {}

  void operator()(const EvictionSafetyChanged&) const {}

  void operator()(const DisruptionsCaused&) const {}

  void operator()(const StepFinished& finished) const {
    state.done.insert(event.step);
    state.current.reset();
    if (state.failed == event.step) state.failed.reset();
    if (finished.verdict && !finished.verdict->passed()) ++state.failed_drills;
    if (event.step.contains("/rebalance-clients")) state.balance = event.text;

    if (const auto action = step_of_event().action;
        action != kRestoreReplicas || state.scaled.empty())
      std::erase(state.undo, action);
    const auto* step = state.find(event.step);
    if (step == nullptr) return;
    if (step->provides()) state.provided.insert(step->id);
    if (const auto& type = step->type(); type.is_final_once_done())
      std::erase(state.undo, type.undo);
    if (step->is_of_member()) advance_node_phase(step->node);

    // The gate has verified the data, so later losses are not attributed to this restart.
    const auto before = state.before.find(step->node);
    if (before != state.before.end() && step->gate &&
        std::ranges::contains(step->gate->conditions, kNoDataLost)) {
      before->second.at_stop.reset();
      if (state.predecessor && step->node == state.predecessor->node_in_progress)
        state.has_inherited_stop = false;
    }
  }

  void operator()(const StepFailed& failure) const {
    state.failures.push_back(event);
    state.current.reset();
    // A provision that remains is no reason to stop, and must not hide the one that the run has.
    if (const auto step = step_of_event();
        step.is_undo() && step.releases() && !step.is_of_member())
      return;
    state.failed = event.step;
    state.failure = failure;
    state.message = event.text;
  }

  // An interrupted recovery keeps its completed steps. A new recovery starts from the beginning.
  void operator()(const RecoveryStarted& started) const {
    state.balance.clear();
    if (!is_returning(state.phase_of(event.node)))
      std::erase_if(state.done,
                    [](const auto& id) { return id.starts_with(playbook::kUndoPrefix); });
    state.nodes[event.node] = started.is_serving ? NodePhase::rolling_back : NodePhase::recovering;
  }

  void operator()(const RecoveryFinished& finished) const {
    state.current.reset();
    if (!finished.recovered) return;
    state.has_recovered_node = state.has_recovered_node || finished.restarted;
    state.nodes.erase(event.node);
    for (const auto& step : state.steps.list) {
      if (step.node != event.node) continue;
      state.done.erase(step.id);
      // Assume that a hook has changed the node, because its effects are unknown.
      if (step.runs_command() && state.ever_touched.contains(step.id))
        state.has_recovered_node = true;
    }
  }

  void operator()(const RequestReceived& received) const {
    if (received.request == ControlRequest::pause) return;  // RunPaused follows
    add_person(state.operators, received.by);
    // A later hop may have restarted the servers that this one has last seen.
    if (state.phase == Phase::finished && !state.path.next_releases.empty()) state.servers.clear();
    end_waiting();
    state.request = received.request;
    state.request_is_from_elsewhere = received.from_elsewhere;
    state.phase = Phase::running;
    state.reason.reset();
    state.failed.reset();  // handled by the operator's request
  }

  void operator()(const ApprovalRequested&) const {
    state.question = {.seq = event.seq, .node = event.node, .text = event.text};
    reopen_node_gates();
  }

  void operator()(const ApprovalGiven& approval) const {
    add_person(state.approvers, approval.by);
    state.question.reset();
    state.approved.insert(event.node);
  }

  void operator()(const HoldStarted&) const {
    state.hold = event.text;
    reopen_node_gates();
  }

  void operator()(const HoldEnded&) const { state.hold.reset(); }

  void operator()(const RunPaused& paused) const {
    auto node = state.question ? std::optional(state.question->node) : std::nullopt;
    remember_losses(paused.ending);
    stop(Phase::paused, paused.ending);
    state.unanswered = std::move(node);
    state.crashed_before_pause = state.crashed;
  }

  void operator()(const RunResumed& resumed) const {
    end_waiting();
    add_person(state.operators, resumed.by);
    state.controls = resumed.controls;
    for (const auto& [node, phase] : state.nodes) {
      if (!state.servers.contains(node)) state.may_have_missed_exit = true;
    }
    if (!state.failed) state.lost_messages += state.newly_lost_messages;
    // A natsctl that was killed has left no other record of its traffic.
    auto& traffic = state.ending.traffic;
    if (state.newly_lost_messages > 0)
      (traffic ? *traffic : traffic.emplace()).handover.lost += state.newly_lost_messages;
    state.newly_lost_messages = 0;
    // If natsctl was killed, the failure is not handled yet. After a pause, the operator has handled
    // it.
    if (state.phase != Phase::running) {
      state.failed.reset();
      state.has_recovered_node = false;
    }
    state.phase = Phase::running;
    state.reason.reset();
    state.attempted_removals.clear();
  }

  void operator()(const RunFinished& finished) const {
    state.request.reset();
    stop(Phase::finished, finished.ending);
  }

  // Attributes the losses to the nodes whose data has not passed a health gate yet.
  void remember_losses(const Ending& ending) const {
    const auto prefix = std::string(cluster::kDataLost.id) + ":";
    for (auto& [node, before] : state.before) {
      for (const auto& risk : ending.risks) {
        if (before.at_stop && risk.starts_with(prefix))
          before.lost.insert(risk.substr(prefix.size()));
      }
    }
  }

  void advance_node_phase(const std::string& node) const {
    const bool has_changes_left = std::ranges::any_of(state.steps.list, [&](const Step& step) {
      return step.node == node && !state.done.contains(step.id) &&
             phase_at(step.stage) >= NodePhase::activated;
    });
    if (has_changes_left || state.phase_of(node) == NodePhase::pending) return;
    state.nodes[node] = state.has_steps_left(node) ? NodePhase::verifying : NodePhase::done;
  }

  // An undo step is not in the list, but its ID ends with its action.
  Step step_of_event() const {
    const auto* listed = state.find(event.step);
    return listed != nullptr
               ? *listed
               : Step{event.step, event.step.substr(event.step.rfind('/') + 1), event.node};
  }

  // A member's own step removes only what its own step has added.
  void track_provision(const Step& step) const {
    if (step.provides()) state.attempted_removals.erase(step.provision());
    if (!step.releases()) return;
    if (!step.is_of_member()) state.attempted_removals.insert(step.provision());
    std::erase_if(state.provided, [&](const std::string& id) {
      const auto& added = *state.find(id);
      return added.provision() == step.provision() &&
             (!step.is_of_member() || added.node == step.node);
    });
  }

  // Marks the next node's gates as pending again, because their results are stale after a wait
  // (I1).
  void reopen_node_gates() const {
    for (const auto& id : state.node_steps_through(event.step))
      state.done.erase(id);
  }

  void end_waiting() const {
    state.unanswered.reset();
    state.question.reset();
    state.hold.reset();
    for (auto& [cause, link] : state.broken_links)
      link.since.reset();
  }

  void stop(Phase phase, const Ending& ending) const {
    end_waiting();
    state.phase = phase;
    state.reason = ending.reason;
    state.message = event.text;
    state.ending = with_totals(ending, state.ending);
    state.newly_lost_messages = 0;  // the final ledger includes them
    const bool counts =
        exit_code_of(ending.reason) == kPaused || ending.reason == Reason::messages_lost;
    if (counts && ending.traffic) state.lost_messages += ending.traffic->handover.lost;
  }
};

// Returns the newest version from which the run upgrades a member, or an empty string.
std::string find_previous_release(const RunState& state) {
  std::optional<nats::Version> newest;
  for (const auto& node : playbook::members_of(state.steps)) {
    const auto text = state.version_before(node);
    const auto version = nats::Version::parse(text);
    if (version && text != state.release && (!newest || *newest < *version)) newest = *version;
  }
  return newest ? newest->text() : "";
}

void set_direction(RunRecord& record, const RunState& state) {
  const auto& earlier = state.predecessor;
  if (state.request == ControlRequest::rollback ||
      (state.failed && state.failure.response == Response::roll_back)) {
    record.direction = Direction::rollback;
    record.previous_release = find_previous_release(state);
  } else if (!playbook::file_source_of(state.steps).restores.empty()) {
    record.direction = Direction::rollback;
  } else if (earlier && earlier->is_rolling_back() && earlier->previous_release == state.release &&
             playbook::release_change_of(state.steps) != playbook::ReleaseChange::none) {
    // This run finishes the rollback of another one.
    record.direction = Direction::rollback;
    record.release = earlier->release;
    record.previous_release = earlier->previous_release;
  } else if (state.is_rollback) {
    record.direction = Direction::rollback;
    record.previous_release = state.release;
    if (auto undone = find_previous_release(state); !undone.empty())
      record.release = std::move(undone);
  }
}

}  // namespace

const Step* RunState::find(const std::string& step) const {
  for (const auto& candidate : steps.list) {
    if (candidate.id == step) return &candidate;
  }
  return nullptr;
}

const Step* RunState::find_action(const std::string& action) const {
  const auto at = std::ranges::find(steps.list, action, &Step::action);
  return at == steps.list.end() ? nullptr : &*at;
}

std::vector<const Step*> RunState::remaining_steps() const {
  std::vector<const Step*> result;
  for (const auto& step : steps.list) {
    if (!done.contains(step.id)) result.push_back(&step);
  }
  return result;
}

std::vector<std::string> RunState::node_steps_through(const std::string& step) const {
  std::vector<std::string> turn;
  const Step* previous = nullptr;
  for (const auto& each : steps.list) {
    if (previous != nullptr && previous->node != each.node) turn.clear();
    turn.push_back(each.id);
    if (each.id == step) return turn;
    previous = &each;
  }
  return {};
}

NodePhase RunState::phase_of(const std::string& node) const {
  const auto at = nodes.find(node);
  return at == nodes.end() ? NodePhase::pending : at->second;
}

bool RunState::has_steps_left(const std::string& node) const {
  return std::ranges::any_of(
      steps.list, [&](const Step& step) { return step.node == node && !done.contains(step.id); });
}

bool RunState::has_temp_node() const {
  return std::ranges::contains(undo, playbook::kRemoveTempNode);
}

std::string RunState::version_before(const std::string& node) const {
  const auto at = before.find(node);
  return at == before.end() ? std::string() : at->second.version;
}

const ServerExited* RunState::last_exit_of(const std::string& node) const {
  const auto last = std::find_if(
      exits.rbegin(), exits.rend(), [&](const auto& exit) { return exit.first == node; });
  return last == exits.rend() ? nullptr : &last->second;
}

std::string RunState::node_in_progress() const {
  std::string found;
  for (const auto& [node, its] : nodes) {
    if (is_returning(its) || its == NodePhase::restarting) return node;
    if (its != NodePhase::pending && its != NodePhase::done) found = node;
  }
  return found;
}

RunRecord record_of(const RunState& state) {
  const auto earlier = state.predecessor.value_or(RunRecord());
  RunRecord record{.run = state.run,
                   .user = state.user,
                   .started = state.started,
                   .playbook = state.playbook,
                   .release = state.release,
                   .node_in_progress = state.node_in_progress(),
                   .undo = state.undo,
                   .scaled = state.scaled,
                   .unlisted_groups = earlier.unlisted_groups};
  if (const auto& later = state.path.next_releases; !later.empty())
    record.final_release = later.back();
  set_direction(record, state);
  if (state.paused_run) record.paused_run = std::make_shared<const RunRecord>(*state.paused_run);

  if (earlier.playbook == state.playbook) record.server_ids = earlier.server_ids;
  for (const auto& [node, phase] : state.nodes) {
    // A restart by an unfinished maintenance command does not count as completing the node.
    const auto first =
        playbook::maintains(state.steps, node) ? NodePhase::restarting : NodePhase::preparing;
    if (phase >= first && state.before.contains(node))
      record.server_ids[node] = state.before.at(node).server_id;
  }
  if (record.node_in_progress.empty() && state.has_steps_left(earlier.node_in_progress))
    record.node_in_progress = earlier.node_in_progress;
  if (state.has_inherited_stop && record.node_in_progress == earlier.node_in_progress) {
    record.at_stop = earlier.at_stop;
  } else if (const auto own = state.before.find(record.node_in_progress);
             own != state.before.end()) {
    record.at_stop = own->second.at_stop;
  }

  // A new run checks the members that are still pending again.
  const auto* failed = state.failed ? state.find(*state.failed) : nullptr;
  if (failed != nullptr && !failed->type().is_repeated_by_new_run() &&
      (!failed->is_of_member() || failed->node == record.node_in_progress))
    record.failed_step = failed->id;
  // A new run would not know about a crash (I37).
  for (const auto& node : state.crashed) {
    if (record.failed_step.empty() && !state.accepted.covers(kServerCrashed.id, node))
      record.failed_step = playbook::step_id(node, playbook::kVerify);
  }
  return record;
}

void apply(RunState& state, const Event& event) {
  apply_to_path(state, event);
  apply_to_interruptions(state, event);
  state.ended = event.time;
  std::visit(Transition{state, event}, event.data);
}

RunState fold(const std::vector<Event>& events) {
  RunState state;
  for (const auto& event : events)
    apply(state, event);
  return state;
}

}  // namespace run
