// SPDX-License-Identifier: Apache-2.0
#include "run/path.h"

#include "base/text.h"
#include "run/change_of_run.h"
#include "run/status.h"

#include <algorithm>
#include <utility>

namespace run {

namespace {

constexpr std::string_view kHopInfix = "-hop";

// The random suffix of a first hop is hexadecimal, so its ID never looks like that of a later one.
int hop_number_of(const std::string& run) {
  const auto at = run.rfind(kHopInfix);
  if (at == std::string::npos) return 1;
  const auto number = base::parse_int(run.substr(at + kHopInfix.size()));
  return number && *number > 1 ? static_cast<int>(*number) : 1;
}

void unite(std::vector<std::string>& texts, const std::vector<std::string>& more) {
  for (const auto& text : more) {
    if (!text.empty() && !std::ranges::contains(texts, text)) texts.push_back(text);
  }
}

// A hop that has finished becomes the current one again if it is rolled back.
void switch_to_hop(RunState& state, const std::string& run) {
  auto others = std::exchange(state.path.other_hops, {});
  RunState next;
  if (const auto known = std::ranges::find(others, run, &RunState::run); known != others.end()) {
    next = **known;
    others.erase(known);
  }
  others.push_back(std::make_shared<const RunState>(std::exchange(state, std::move(next))));
  state.path.other_hops = std::move(others);
}

}  // namespace

std::string path_id_of(const std::string& run) {
  return is_later_hop(run) ? run.substr(0, run.rfind(kHopInfix)) : run;
}

std::string hop_id_of(const std::string& run, int number) {
  return path_id_of(run) + (number > 1 ? std::string(kHopInfix) + std::to_string(number) : "");
}

bool is_later_hop(const std::string& run) {
  return hop_number_of(run) > 1;
}

void apply_to_path(RunState& state, const Event& event) {
  if (event.run != state.run && path_id_of(event.run) == path_id_of(state.run))
    switch_to_hop(state, event.run);

  auto& path = state.path;
  path.events = event.seq;
  if (const auto* started = event.as<RunStarted>()) {
    path.next_releases = started->next_releases;
  } else if (const auto* ending = event.ending()) {
    path.hop_ended = event.time;
    path.is_between_hops = event.is<RunFinished>() && leads_to_next_hop(state, ending->reason);
    path.message = event.text;
  } else if (event.is<RequestReceived>()) {  // a rollback
    path.is_between_hops = false;
    path.stop.reset();
  } else if (const auto* continued = event.as<PathContinued>()) {
    // An earlier natsctl has not recorded the releases at the start.
    if (state.succeeded()) path.next_releases = continued->releases;
    path.is_between_hops = true;
    path.message = event.text;
    path.stop.reset();
    state.controls = continued->controls;
    unite(state.operators, {continued->by});
  } else if (const auto* stopped = event.as<PathStopped>()) {
    path.is_between_hops = true;
    path.message = event.text;
    path.stop = *stopped;
    if (stopped->reason != Reason::paused) unite(state.operators, {stopped->by});
  }
}

bool leads_to_next_hop(const RunState& state, Reason reason) {
  if (reason == Reason::succeeded) return !state.path.next_releases.empty();
  return is_later_hop(state.run) && exit_code_of(reason) == kRefused;
}

bool has_several_hops(const RunState& state) {
  return !state.path.next_releases.empty() || !state.path.other_hops.empty();
}

std::vector<const RunState*> attempts_of(const RunState& state) {
  std::vector attempts = {&state};
  for (const auto& other : state.path.other_hops)
    attempts.push_back(other.get());
  std::ranges::sort(attempts, {}, [](const RunState* hop) { return hop_number_of(hop->run); });
  return attempts;
}

std::vector<Hop> hops_of(const RunState& state) {
  const auto attempts = attempts_of(state);
  std::vector<Hop> hops;
  for (const auto* attempt : attempts) {
    if (!hops.empty() && !hops.back().state->succeeded() && hops.back().release == attempt->release)
      hops.pop_back();
    hops.push_back({attempt->release, attempt});
  }
  for (const auto& release : attempts.back()->path.next_releases)
    hops.push_back({release});
  return hops;
}

const RunState* last_reached_hop(const RunState& state) {
  const auto attempts = attempts_of(state);
  const auto last = std::ranges::find_last_if(attempts, &RunState::succeeded);
  return last.empty() ? nullptr : last.front();
}

std::string target_of(const RunState& state) {
  return hops_of(state).back().release;
}

base::WallTime start_of(const RunState& state) {
  return attempts_of(state).front()->started;
}

std::optional<Reason> result_of(const RunState& state) {
  const auto& path = state.path;
  if (!path.is_between_hops) return state.reason;
  return path.stop ? std::optional(path.stop->reason) : std::nullopt;
}

const std::string& message_of(const RunState& state) {
  return state.path.is_between_hops ? state.path.message : state.message;
}

bool can_resume(const RunState& state) {
  if (!state.path.is_between_hops) return state.phase != Phase::finished;
  const auto result = result_of(state);
  return !result || result == Reason::hop_refused || status_of(*result) == Status::paused;
}

bool stops_run(const Event& event, const RunState& state) {
  return event.is<PathStopped>() || (event.ending() != nullptr && !state.path.is_between_hops);
}

HistoryEntry change_of_path(const RunState& state) {
  const auto attempts = attempts_of(state);
  auto whole = change_of(*attempts.front());
  for (const auto* attempt : attempts) {
    const auto part = change_of(*attempt);
    for (const auto list : {&HistoryEntry::digests,
                            &HistoryEntry::servers,
                            &HistoryEntry::operators,
                            &HistoryEntry::approvers,
                            &HistoryEntry::accepted})
      unite(whole.*list, part.*list);
  }
  const auto result = result_of(state);
  whole.result = result ? id_of(*result) : kUnfinishedResult;
  whole.to = target_of(state);
  whole.updated = state.ended;
  return whole;
}

}  // namespace run
