// SPDX-License-Identifier: Apache-2.0
#include "run/run_state.h"

#include "playbook/reorder_nodes.h"
#include "probe/message_ledger.h"
#include "run/baseline.h"
#include "run/control_request.h"

#include <algorithm>

namespace run {

namespace {

using playbook::Step;

void start(RunState& state, const Event& event) {
  state.run = event.run;
  state.cluster = event.data["cluster"].text();
  state.playbook = event.data["playbook"].text();
  state.release = event.data["release"].text();
  state.verified = event.data["verified"].text("all steps completed");
  state.command = event.data["command"].text();
  state.plan_file = event.data["plan_file"].text();
  state.started = event.time;
  if (auto steps = playbook::steps_from_json(event.data["steps"])) state.steps = *std::move(steps);
}

void finish_step(RunState& state, const std::string& id) {
  state.done.insert(id);
  state.current.reset();
  if (state.failed == id) state.failed.reset();
  const auto* step = state.find(id);
  if (step != nullptr && step->type().removes_temp_node()) state.temp_node_present = false;
  if (step == nullptr || step->type().effect != playbook::Effect::adds_replicas) return;
  // A rollback adds the replicas once more.
  if (const auto* restore = state.find(playbook::Effect::restores_replicas)) {
    state.done.erase(restore->id);
    state.touched.erase(restore->id);
  }
}

// After a successful recovery, the node's steps are pending again.
void recover_node(RunState& state, const Event& event) {
  state.recovering.reset();
  state.current.reset();
  if (!event.data["recovered"].boolean()) return;
  if (event.data["member"].boolean()) state.has_recovered_node = true;
  for (const auto& step : state.steps.list) {
    if (step.node != event.node) continue;
    state.done.erase(step.id);
    state.touched.erase(step.id);
    if (step.type().adds_temp_node()) state.temp_node_present = false;
  }
}

// Continues an interrupted recovery of the same node with the remaining steps; otherwise starts a
// new one.
void start_recovery(RunState& state, const Event& event) {
  if (state.recovering != event.node)
    std::erase_if(state.done, [&](const auto& id) { return state.find(id) == nullptr; });
  state.recovering = event.node;
}

void stop(RunState& state, const Event& event, Phase phase) {
  state.phase = phase;
  state.reason = event.text;
  const auto exit_code = static_cast<int>(event.data["exit_code"].integer());
  state.exit_code = exit_code;
  state.newly_lost_messages = 0;  // the final ledger includes them
  if (exit_code == kPaused || exit_code == kMessagesLost || phase == Phase::interrupted)
    state.lost_messages += probe::ProbeResult::from_json(event.data["traffic"]).handover.lost;
}

void resume(RunState& state) {
  if (!state.failed) state.lost_messages += state.newly_lost_messages;
  state.newly_lost_messages = 0;
  // If natsctl was killed, the failure is not handled yet. After a pause, the operator has handled
  // it.
  if (state.phase != Phase::running) {
    state.failed.reset();
    state.has_recovered_node = false;
  }
  state.phase = Phase::running;
  state.exit_code.reset();
}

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

std::string RunState::node_in_progress() const {
  for (const auto& step : steps.list) {
    if (step.type().concerns_temp_node() || step.node.empty()) continue;
    if (has_started(step.node) && !all_done(step.node)) return step.node;
  }
  return {};
}

void apply(RunState& state, const Event& event) {
  state.ended = event.time;
  switch (event.kind) {
    case EventKind::run_started:
      start(state, event);
      break;
    case EventKind::baseline_recorded:
      for (auto& [node, before] : baseline_from_json(event.data))
        state.before[node] = before;
      break;
    case EventKind::order_changed:
      state.steps.list = playbook::apply_node_order(state.steps.list, event.data["order"].texts());
      break;
    case EventKind::replicas_recorded:
      state.scaled = actions::scaled_groups_from_json(event.data);
      break;
    case EventKind::loss_recorded:
      state.newly_lost_messages = event.data["lost"].integer();
      break;
    case EventKind::step_started: {
      state.current = event.step;
      if (event.data["changes"].boolean()) state.touched.insert(event.step);
      const auto* step = state.find(event.step);
      if (step != nullptr && step->type().adds_temp_node()) state.temp_node_present = true;
      break;
    }
    case EventKind::step_skipped:
    case EventKind::step_waiting:
      break;
    case EventKind::step_finished:
      finish_step(state, event.step);
      if (event.data["result"].text("ok") != "ok") ++state.failed_drills;
      break;
    case EventKind::step_failed:
      state.failed = event.step;
      state.current.reset();
      if (event.data["changed_nothing"].boolean()) state.touched.erase(event.step);
      state.reason = event.text;
      break;
    case EventKind::recovery_started:
      start_recovery(state, event);
      break;
    case EventKind::recovery_finished:
      recover_node(state, event);
      break;
    case EventKind::run_paused:
      stop(state, event, Phase::paused);
      break;
    case EventKind::run_interrupted:
      stop(state, event, Phase::interrupted);
      break;
    case EventKind::run_resumed:
      resume(state);
      break;
    case EventKind::request_received:
      state.request = parse_control_request(event.data["request"].text());
      state.phase = Phase::running;
      state.exit_code.reset();
      state.failed.reset();  // handled by the operator's request
      break;
    case EventKind::run_finished:
      state.request.reset();
      stop(state, event, Phase::finished);
      break;
  }
}

RunState fold(const std::vector<Event>& events) {
  RunState state;
  for (const auto& event : events)
    apply(state, event);
  return state;
}

}  // namespace run
