// SPDX-License-Identifier: Apache-2.0
#include "run/status.h"

#include "playbook/operation_type.h"
#include "playbook/reload.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

namespace run {

namespace {

struct StatusWords {
  const char* verb;
  const char* word;
};

StatusWords words_of(Status status) {
  static constexpr auto kWords = std::to_array<StatusWords>({{"is ", "running"},
                                                             {"is ", "waiting for approval"},
                                                             {"is ", "on hold"},
                                                             {"is ", "paused"},
                                                             {"is ", "unfinished"},
                                                             {"", "succeeded"},
                                                             {"was ", "aborted"},
                                                             {"was ", "rolled back"},
                                                             {"", "failed"}});
  return kWords.at(static_cast<std::size_t>(status));
}

}  // namespace

Status status_of(Reason reason) {
  switch (reason) {
    case Reason::succeeded:
      return Status::succeeded;
    case Reason::aborted:
    case Reason::aborted_elsewhere:
    case Reason::superseded:
      return Status::aborted;
    case Reason::rolled_back:
    case Reason::rolled_back_elsewhere:
      return Status::rolled_back;
    default:
      return exit_code_of(reason) == kPaused ? Status::paused : Status::failed;
  }
}

bool is_rolled_back(Reason reason) {
  return status_of(reason) == Status::rolled_back || reason == Reason::failed_and_rolled_back;
}

Status status_of(const RunState& state, bool is_active) {
  if (const auto result = result_of(state)) return status_of(*result);
  if (!is_active) return Status::killed;
  return state.question ? Status::waiting : state.hold ? Status::held : Status::running;
}

std::string word_for(Status status) {
  return words_of(status).word;
}

std::string subject_of(const RunState& state) {
  if (state.command == "rehearse") return fmt::format("The rehearsal of {}", state.cluster);
  if (playbook::members_of(state.steps).empty() && state.command != "upgrade")
    return fmt::format("The command {} on {}", state.command, state.cluster);
  switch (playbook::release_change_of(state.steps)) {
    case playbook::ReleaseChange::any:
      return fmt::format("The upgrade of {} to {}", state.cluster, target_of(state));
    case playbook::ReleaseChange::downgrade:
      return fmt::format("The downgrade of {} to {}", state.cluster, state.release);
    case playbook::ReleaseChange::none:
      break;
  }
  const bool only_restarts =
      std::ranges::any_of(state.steps.list, &playbook::Step::restarts_member) &&
      !playbook::operation_of(state.steps).applies_config_edits;
  return fmt::format("The {} of {}",
                     only_restarts ? "restart" : playbook::operation_of(state.steps).noun,
                     state.cluster);
}

std::string predicate_for(Status status) {
  return words_of(status).verb + word_for(status);
}

}  // namespace run
