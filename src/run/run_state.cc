// SPDX-License-Identifier: Apache-2.0
#include "run/run_state.h"

#include "playbook/reorder_nodes.h"

#include <algorithm>
#include <utility>

namespace run {

namespace {

using playbook::Step;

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
    state.command = started.command;
    state.plan_file = started.plan_file;
    state.arguments = started.arguments;
    state.state_dir = started.state_dir;
    state.user = started.user;
    state.oversight = started.oversight;
    state.steps = started.steps;
    state.started = event.time;
  }

  void operator()(const FindingsRecorded& recorded) const {
    findings::append(state.findings, recorded.findings);
  }

  void operator()(const RisksAccepted& accepted) const { state.accepted.add_all(accepted.entries); }

  void operator()(const BaselineRecorded& recorded) const {
    for (const auto& [node, before] : recorded.baseline)
      state.before[node] = before;
  }

  void operator()(const ClusterSampled&) const {}

  void operator()(const OrderChanged& changed) const {
    state.steps.list = playbook::apply_node_order(state.steps.list, changed.order);
  }

  void operator()(const ReplicasRecorded& recorded) const { state.scaled = recorded.scaled; }

  void operator()(const LossRecorded& loss) const { state.newly_lost_messages = loss.lost; }

  void operator()(const StepStarted& started) const {
    state.current = event.step;
    if (started.changes) {
      state.touched.insert(event.step);
      state.approved.erase(event.node);  // a playbook may change a node in several passes
    }
    const auto* step = state.find(event.step);
    if (started.changes || (step != nullptr && step->type().effect != playbook::Effect::none))
      state.ever_touched.insert(event.step);
    if (step != nullptr && step->type().adds_temp_node()) state.temp_node_present = true;
  }

  void operator()(const StepSkipped&) const {}

  void operator()(const StepWaiting&) const {}

  void operator()(const StepFinished& finished) const {
    state.done.insert(event.step);
    state.current.reset();
    if (state.failed == event.step) state.failed.reset();
    if (finished.verdict && !finished.verdict->passed()) ++state.failed_drills;
    const auto* step = state.find(event.step);
    if (step != nullptr && step->type().removes_temp_node()) state.temp_node_present = false;
    if (step == nullptr || step->type().effect != playbook::Effect::adds_replicas) return;
    // A rollback adds the replicas once more.
    if (const auto* restore = state.find(playbook::Effect::restores_replicas)) {
      state.done.erase(restore->id);
      state.touched.erase(restore->id);
    }
  }

  void operator()(const StepFailed& failed) const {
    state.failed = event.step;
    state.current.reset();
    if (failed.changed_nothing) state.touched.erase(event.step);
    state.message = event.text;
  }

  // Continues an interrupted recovery of the same node with the remaining steps; otherwise starts a
  // new one.
  void operator()(const RecoveryStarted&) const {
    if (state.recovering != event.node)
      std::erase_if(state.done, [&](const auto& id) { return state.find(id) == nullptr; });
    state.recovering = event.node;
  }

  // After a successful recovery, the node's steps are pending again. One that has failed after it
  // selected the previous release has to be completed before anything else.
  void operator()(const RecoveryFinished& finished) const {
    if (finished.recovered || !has_reverted(event.node)) state.recovering.reset();
    state.current.reset();
    if (!finished.recovered) return;
    if (finished.member) state.has_recovered_node = true;
    for (const auto& step : state.steps.list) {
      if (step.node != event.node) continue;
      state.done.erase(step.id);
      state.touched.erase(step.id);
      if (step.type().adds_temp_node()) state.temp_node_present = false;
    }
  }

  void operator()(const RequestReceived& received) const {
    if (received.request == ControlRequest::pause) return;  // RunPaused follows
    end_waiting();
    state.request = received.request;
    state.request_is_from_elsewhere = received.from_elsewhere;
    state.phase = Phase::running;
    state.reason.reset();
    state.failed.reset();  // handled by the operator's request
  }

  void operator()(const ApprovalRequested&) const {
    state.question = {.seq = event.seq, .node = event.node, .text = event.text};
    repeat_turn();
  }

  void operator()(const ApprovalGiven&) const {
    state.question.reset();
    state.approved.insert(event.node);
  }

  void operator()(const HoldStarted&) const {
    state.hold = event.text;
    repeat_turn();
  }

  void operator()(const HoldEnded&) const { state.hold.reset(); }

  void operator()(const RunPaused& paused) const {
    auto node = state.question ? state.question->node : std::string();
    stop(Phase::paused, paused.ending);
    state.unanswered = std::move(node);
  }

  void operator()(const RunResumed& resumed) const {
    end_waiting();
    state.oversight = resumed.oversight;
    if (!state.failed) state.lost_messages += state.newly_lost_messages;
    state.newly_lost_messages = 0;
    // If natsctl was killed, the failure is not handled yet. After a pause, the operator has handled
    // it.
    if (state.phase != Phase::running) {
      state.failed.reset();
      state.has_recovered_node = false;
    }
    state.phase = Phase::running;
    state.reason.reset();
  }

  void operator()(const RunFinished& finished) const {
    state.request.reset();
    stop(Phase::finished, finished.ending);
  }

  bool has_reverted(const std::string& node) const {
    const auto recovery = state.steps.recovery.find(node);
    return recovery != state.steps.recovery.end() &&
           std::ranges::any_of(recovery->second, [&](const Step& step) {
             return step.type().effect == playbook::Effect::selects_release &&
                    state.done.contains(step.id);
           });
  }

  // The gates that the next node has passed say nothing about the time after a wait (I1).
  void repeat_turn() const {
    for (const auto& id : state.turn_until(event.step))
      state.done.erase(id);
  }

  void end_waiting() const {
    state.unanswered.clear();
    state.question.reset();
    state.hold.reset();
  }

  void stop(Phase phase, const Ending& ending) const {
    end_waiting();
    state.phase = phase;
    state.reason = ending.reason;
    state.message = event.text;
    state.open_risks = ending.risks;
    state.left = ending.left;
    state.newly_lost_messages = 0;  // the final ledger includes them
    const bool counts =
        exit_code_of(ending.reason) == kPaused || ending.reason == Reason::messages_lost;
    if (counts && ending.traffic) state.lost_messages += ending.traffic->handover.lost;
  }
};

}  // namespace

const Step* RunState::find(const std::string& step) const {
  for (const auto& candidate : steps.list) {
    if (candidate.id == step) return &candidate;
  }
  return nullptr;
}

const Step* RunState::find(playbook::Effect effect) const {
  for (const auto& candidate : steps.list) {
    if (candidate.type().effect == effect) return &candidate;
  }
  return nullptr;
}

std::vector<const Step*> RunState::remaining_steps() const {
  std::vector<const Step*> result;
  for (const auto& step : steps.list) {
    if (!done.contains(step.id)) result.push_back(&step);
  }
  return result;
}

std::vector<std::string> RunState::turn_until(const std::string& step) const {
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

bool RunState::has_started(const std::string& node) const {
  return std::any_of(steps.list.begin(), steps.list.end(), [&](const Step& step) {
    return step.node == node && touched.contains(step.id);
  });
}

bool RunState::has_started(const std::string& node, playbook::Effect effect) const {
  return std::any_of(steps.list.begin(), steps.list.end(), [&](const Step& step) {
    return step.node == node && step.type().effect == effect && touched.contains(step.id);
  });
}

bool RunState::has_started_to_stop(const std::string& node) const {
  return has_started(node, playbook::Effect::drains_server) ||
         has_started(node, playbook::Effect::stops_server);
}

bool RunState::all_done(const std::string& node) const {
  return std::all_of(steps.list.begin(), steps.list.end(), [&](const Step& step) {
    return step.node != node || done.contains(step.id);
  });
}

bool RunState::is_changed(const std::string& node) const {
  bool has_changed = false;
  for (const auto& step : steps.list) {
    const auto& type = step.type();
    if (step.node != node || !type.changes() || type.concerns_temp_node() ||
        type.effect == playbook::Effect::runs_command)
      continue;
    if (!done.contains(step.id)) return false;
    has_changed = true;
  }
  return has_changed;
}

std::string RunState::version_before(const std::string& node) const {
  const auto at = before.find(node);
  return at == before.end() ? std::string() : at->second.version;
}

std::string RunState::node_in_progress() const {
  for (const auto& step : steps.list) {
    if (step.type().concerns_temp_node() || step.node.empty()) continue;
    if (has_started(step.node) && !all_done(step.node)) return step.node;
  }
  return {};
}

void apply(RunState& state, const Event& event) {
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
