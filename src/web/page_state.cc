// SPDX-License-Identifier: Apache-2.0
#include "web/page_state.h"

#include "run/status.h"

#include <algorithm>

namespace web {

namespace {

std::optional<HistoryEntry> history_entry_of(const run::Event& event) {
  if (const auto* started = event.as<run::RunStarted>())
    return HistoryEntry{event.time, "Started", started->user};
  if (const auto* resumed = event.as<run::RunResumed>())
    return HistoryEntry{event.time, "Resumed", resumed->by};
  if (const auto* given = event.as<run::ApprovalGiven>())
    return HistoryEntry{event.time, "Approved after " + event.node, given->by};
  if (const auto* received = event.as<run::RequestReceived>()) {
    const auto* what = received->request == run::ControlRequest::pause   ? "Paused"
                       : received->request == run::ControlRequest::abort ? "Aborted"
                                                                         : "Rollback started";
    return HistoryEntry{event.time, what, received->by};
  }
  if (event.is<run::HoldStarted>()) return HistoryEntry{event.time, "Held: " + event.text};
  if (event.is<run::HoldEnded>()) return HistoryEntry{event.time, "Hold released"};
  if (event.is<run::StepFailed>())
    return HistoryEntry{event.time, "Step " + event.step + " failed"};
  if (event.is<run::ServerExited>() || (event.is<run::ClusterSampled>() && !event.text.empty()))
    return HistoryEntry{event.time, event.text};
  if (const auto* ending = event.ending())
    return HistoryEntry{event.time, "Stopped: " + run::word_for(run::status_of(ending->reason))};
  return std::nullopt;
}

}  // namespace

void PageState::apply(const run::Event& event) {
  progress.apply(event);
  result.apply(event);
  const bool is_of_step = !result.steps.empty() && result.steps.back().id == event.step;
  const std::string name = is_of_step ? result.steps.back().action : "";
  const auto& action = playbook::action_type(name);
  timeline.apply(event, action);
  if (auto entry = history_entry_of(event)) history.push_back(*std::move(entry));

  if (event.is<run::StepStarted>() && action.restarts_member())
    history.push_back({event.time, "Restart of " + event.node + " began"});

  if (const auto* started = event.as<run::RunStarted>()) {
    natsctl = started->natsctl;
  } else if (const auto* sample = event.as<run::ClusterSampled>()) {
    for (const auto& [node, status] : sample->servers) {
      if (!status.version.empty()) first_versions.try_emplace(node, status.version);
    }
  } else if (const auto* recorded = event.as<run::BaselineRecorded>()) {
    for (const auto& [node, before] : recorded->baseline) {
      if (!before.version.empty()) first_versions.try_emplace(node, before.version);
    }
  } else if (const auto* recovery = event.as<run::RecoveryFinished>()) {
    if (recovery->recovered && recovery->restarted) returned.insert(event.node);
  } else if (event.is<run::StepStarted>()) {
    if (!is_returning(state().phase_of(event.node))) returned.erase(event.node);
  }
}

const output::StepResult* PageState::failed_step() const {
  if (!state().failed) return nullptr;
  const auto last = std::find_if(result.steps.rbegin(), result.steps.rend(), [&](const auto& step) {
    return step.id == state().failed && step.end == output::StepStatus::failed;
  });
  return last == result.steps.rend() ? nullptr : &*last;
}

const output::StepResult* PageState::current_step() const {
  const bool is_executing = is_active && !state().reason && state().current;
  return is_executing && !result.steps.empty() ? &result.steps.back() : nullptr;
}

}  // namespace web
