// SPDX-License-Identifier: Apache-2.0
#include "run/change_of_run.h"

#include "nats/version.h"
#include "playbook/maintenance.h"
#include "playbook/operation_type.h"
#include "playbook/playbook.h"
#include "playbook/reload.h"

#include <algorithm>

namespace run {

namespace {

void add_missing(HistoryEntry::Texts& list, const HistoryEntry::Texts& more) {
  for (const auto& text : more) {
    if (!text.empty() && !std::ranges::contains(list, text)) list.push_back(text);
  }
}

// The journal says "upgrade" for every command that runs a playbook.
std::string command_of_change(const RunState& state, const HistoryEntry::Texts& from) {
  if (state.is_rollback || !playbook::file_source_of(state.steps).restores.empty())
    return kRollbackCommand;
  if (state.command != "upgrade") return state.command;
  const auto change = playbook::release_change_of(state.steps);
  // A restart installs the version of a changed Pod template.
  if (change == playbook::ReleaseChange::none && from.empty()) return state.playbook;
  const auto target = nats::Version::parse(state.release);
  const bool goes_back = std::ranges::any_of(from, [&](const auto& text) {
    const auto version = nats::Version::parse(text);
    return version && target && *target < *version;
  });
  return goes_back || change == playbook::ReleaseChange::downgrade ? "downgrade" : "upgrade";
}

}  // namespace

HistoryEntry change_of(const RunState& state, std::optional<Reason> result) {
  if (!result) result = state.reason;
  auto entry = state.handover.value_or(HistoryEntry{.started = state.started});
  const auto members = playbook::members_of(state.steps);
  for (const auto& node : members) {
    if (playbook::operation_of(state.steps).is_rolling &&
        state.version_before(node) != state.release)
      add_missing(entry.from, {state.version_before(node)});
  }
  if (entry.command.empty()) entry.command = command_of_change(state, entry.from);
  entry.cluster = state.cluster;
  entry.updated = state.ended;
  entry.to = state.release;
  entry.result = result ? id_of(*result) : kUnfinishedResult;

  const auto files = playbook::file_source_of(state.steps);
  if (!files.empty()) entry.config_backup = files.path.empty() ? files.restores : files.change;
  const auto* backup = state.find_action("keep-config");
  auto servers = backup == nullptr ? members : playbook::nodes_of_step(*backup);
  const auto changed = state.footprint().changed;
  // Whoever finishes a rollback needs the servers that it has not reached.
  if (result && result != Reason::succeeded && entry.command != kRollbackCommand &&
      playbook::operation_of(state.steps).is_rolling)
    std::erase_if(servers, [&](const auto& node) { return !changed.contains(node); });
  add_missing(entry.servers, servers);
  add_missing(entry.runs, {state.run});
  add_missing(entry.digests, state.digests);
  add_missing(entry.operators, state.operators);
  add_missing(entry.approvers, state.approvers);
  add_missing(entry.accepted, state.accepted.entries);
  return entry;
}

bool belongs_in_history(const RunState& state) {
  // Evictions would push the operators' changes out of the history.
  if ((state.command != "upgrade" && state.command != "restart") ||
      state.playbook == playbook::kEviction)
    return false;
  return (state.predecessor && state.predecessor->is_under_way()) ||
         state.footprint().has_lasting_effect;
}

}  // namespace run
