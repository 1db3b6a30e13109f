// SPDX-License-Identifier: Apache-2.0
#include "web/page_state.h"

#include "run/status.h"

#include <algorithm>

#include <fmt/format.h>

namespace web {

namespace {

// `state` includes the event.
std::optional<HistoryEntry> history_entry_of(const run::Event& event, const run::RunState& state) {
  if (const auto* started = event.as<run::RunStarted>()) {
    return run::is_later_hop(event.run)
               ? HistoryEntry{event.time, "Hop to " + started->release + " began"}
               : HistoryEntry{event.time, "Started", started->user};
  }
  if (const auto* continued = event.as<run::PathContinued>(); continued && !continued->by.empty())
    return HistoryEntry{event.time, "Resumed", continued->by};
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
  if (event.is<run::ClusterSampled>() && !event.text.empty())
    return HistoryEntry{event.time, event.text};
  if (run::stops_run(event, state)) {
    const auto* stopped = event.as<run::PathStopped>();
    return HistoryEntry{event.time,
                        "Stopped: " + run::word_for(run::status_of(*run::result_of(state))),
                        stopped ? stopped->by : ""};
  }
  if (event.ending() != nullptr && state.succeeded())
    return HistoryEntry{event.time, "Reached " + state.release};
  return std::nullopt;
}

void note_sightings(std::map<std::string, Sighting>& sightings, const run::Event& event) {
  if (const auto* observed = event.as<run::ServersObserved>()) {
    for (const auto& [node, server] : observed->servers)
      sightings[node] = {.running = event.time};
  }
  const auto* sample = event.as<run::ClusterSampled>();
  if (sample == nullptr) return;
  for (const auto& [node, status] : sample->servers) {
    const auto at = sightings.find(node);
    if (at == sightings.end() || at->second.gone) continue;
    auto& seen = at->second;
    const auto started = event.time - status.uptime;
    if (status.health == cluster::Health::down) {
      seen.gone = event.time;
    } else if (!status.version.empty() && started > seen.running) {
      seen.gone = started;
    } else if (!status.version.empty()) {
      seen.running = event.time;
    }
  }
}

// natsctl journals an exit when it has established the cause, which may be after a long step or
// pause. The samples tell when it happened.
HistoryEntry entry_of_exit(const std::map<std::string, Sighting>& sightings,
                           const run::Event& event) {
  constexpr auto kPrecision = std::chrono::seconds(5);
  const auto at = sightings.find(event.node);
  if (at == sightings.end()) return {event.time, event.text};
  const auto gone = at->second.gone.value_or(event.time);
  if (gone - at->second.running <= kPrecision) return {gone, event.text};
  const auto since = base::format_time(at->second.running);
  const bool is_same_day = base::format_time(gone).starts_with(since.substr(0, 10));
  return {gone,
          fmt::format("{}, at some time since {}{}",
                      event.text,
                      is_same_day ? "" : since.substr(0, 10) + " ",
                      since.substr(11, 8))};
}

}  // namespace

void PageState::apply(const run::Event& event) {
  if (event.is<run::RunStarted>()) returned.clear();
  progress.apply(event);
  result.apply(event);
  const bool is_of_step = !result.steps.empty() && result.steps.back().id == event.step;
  const std::string name = is_of_step ? result.steps.back().action : "";
  const auto& action = playbook::action_type(name);
  timeline.apply(event, action);
  if (auto entry = history_entry_of(event, state())) history.push_back(*std::move(entry));
  note_sightings(sightings, event);
  if (event.is<run::ServerExited>()) {
    auto entry = entry_of_exit(sightings, event);
    const auto later = std::ranges::upper_bound(history, entry.time, {}, &HistoryEntry::time);
    history.insert(later, std::move(entry));
  }
  if (event.is<run::ServerExited>() || event.is<run::ExitExpected>()) sightings.erase(event.node);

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
    return step.run == state().run && step.id == state().failed &&
           step.end == output::StepStatus::failed;
  });
  return last == result.steps.rend() ? nullptr : &*last;
}

const output::StepResult* PageState::current_step() const {
  const bool is_in_step = is_active && !state().reason && state().current;
  return is_in_step && !result.steps.empty() ? &result.steps.back() : nullptr;
}

}  // namespace web
