// SPDX-License-Identifier: Apache-2.0
#include "web/headline.h"

#include "output/run_summary.h"
#include "playbook/playbook.h"
#include "run/ways_out.h"

#include <algorithm>

#include <fmt/format.h>

namespace web {

namespace {

using playbook::Effect;
using run::Reason;

// Ends a text with a period. Its first letter stays, because it may be that of a name.
std::string sentence(const std::string& text) {
  return text.empty() || text.ends_with('.') || text.ends_with('?') ? text : text + ".";
}

std::string subject_of(const run::RunState& state) {
  if (state.command == "rehearse") return fmt::format("The rehearsal of {}", state.cluster);
  if (playbook::members_of(state.steps).empty() && state.command != "upgrade")
    return fmt::format("The command {} on {}", state.command, state.cluster);
  switch (playbook::release_change_of(state.steps)) {
    case playbook::ReleaseChange::any:
      return fmt::format("The upgrade of {} to {}", state.cluster, state.release);
    case playbook::ReleaseChange::downgrade:
      return fmt::format("The downgrade of {} to {}", state.cluster, state.release);
    case playbook::ReleaseChange::none:
      break;
  }
  const bool is_command = state.playbook == "restart" || state.playbook == "repair";
  return fmt::format("The {} of {}", is_command ? state.playbook : "change", state.cluster);
}

std::string predicate_of(const PageState& page, Status status) {
  const auto& state = page.state();
  const auto* failed = page.failed_step();
  switch (status) {
    case Status::running:
      if (state.request == run::ControlRequest::rollback) return "is being rolled back";
      if (state.request) return "is being aborted";
      return failed == nullptr ? "is running" : "is recovering from a failure";
    case Status::waiting:
      return "is waiting for approval";
    case Status::held:
      return "is on hold";
    case Status::paused:
      return "is paused";
    case Status::killed:
      return "is unfinished";
    case Status::succeeded:
      return "succeeded";
    case Status::aborted:
      return "was aborted";
    case Status::rolled_back:
      return "was rolled back";
    case Status::failed:
      break;
  }
  if (state.reason == Reason::failed_and_rolled_back) return "failed and was rolled back";
  return failed == nullptr || failed->node.empty() ? "failed" : "failed at " + failed->node;
}

std::string describe_progress(const run::RunState& state) {
  const auto [changed, all] = count_changed_members(state);
  if (all == 0 || state.request) return {};
  if (changed == 0) return "Its servers are changed one at a time.";
  return fmt::format("{} of {} servers {} done.", changed, all, changed == 1 ? "is" : "are");
}

std::string describe_current_step(const PageState& page) {
  if (const auto node = page.state().node_in_progress(); is_returning(page.state().phase_of(node)))
    return node + " is being returned to its previous version.";
  const auto* step = page.current_step();
  if (step == nullptr) return {};
  if (!step->node.empty()) return fmt::format("{} is {}.", step->node, activity_of(*step));
  return fmt::format("The step {} is in progress.", step->action);
}

std::string describe_failure(const PageState& page) {
  const auto reason = *page.state().reason;
  const auto* step = page.failed_step();
  if (step == nullptr) return std::string(description_of(reason).meaning);
  if (step->node.empty()) return fmt::format("The step {} failed.", step->action);
  const bool is_start = playbook::action_type(step->action).starts_server();
  const auto* consequence =
      reason == Reason::recovery_failed    ? ", and could not be returned to its previous version"
      : page.returned.contains(step->node) ? ", and was returned to its previous version"
                                           : "";
  return fmt::format("{} did not {}{}.",
                     step->node,
                     is_start ? "become healthy after its start" : "pass the step " + step->action,
                     consequence);
}

// Returns whether the cluster serves its clients or needs help, as the exit code promises it.
std::string describe_urgency(Reason reason) {
  if (exit_code_of(reason) == run::kManualIntervention) return "An operator has to intervene.";
  return exit_code_of(reason) == run::kFailed ? "The cluster serves its clients." : "";
}

std::vector<std::string> details_of(const PageState& page, Status status) {
  const auto& state = page.state();
  switch (status) {
    case Status::running:
      return {describe_progress(state), describe_current_step(page)};
    case Status::waiting:
      return {sentence(state.question->text), output::describe_server_to_approve(page.progress)};
    case Status::held:
      return {describe_progress(state), "No further server is stopped until the hold ends."};
    case Status::killed:
      return {"natsctl was killed, or it was still running when this report was written.",
              run::describe_servers(state)};
    case Status::succeeded:
      return {sentence(state.message), sentence(output::what_was_verified(state, page.ending))};
    case Status::failed:
      return {
          describe_failure(page), run::describe_servers(state), describe_urgency(*state.reason)};
    default:
      return {std::string(description_of(*state.reason).meaning), run::describe_servers(state)};
  }
}

}  // namespace

Status status_of(const PageState& page) {
  const auto& state = page.state();
  if (!state.reason) {
    if (!page.is_active) return Status::killed;
    return state.question ? Status::waiting : state.hold ? Status::held : Status::running;
  }
  switch (*state.reason) {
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
      return exit_code_of(*state.reason) == run::kPaused ? Status::paused : Status::failed;
  }
}

Headline headline_of(const PageState& page) {
  const auto& state = page.state();
  if (state.run.empty()) return {.title = "The run has not started yet"};
  const auto status = status_of(page);
  Headline headline{.status = status,
                    .title = subject_of(state) + " " + predicate_of(page, status),
                    .details = details_of(page, status)};
  std::erase(headline.details, "");
  if (status == Status::held) headline.cause = *state.hold;
  if (status == Status::failed || page.failed_step() != nullptr) headline.cause = state.message;
  return headline;
}

std::string activity_of(const output::StepResult& step) {
  switch (playbook::action_type(step.action).effect) {
    case Effect::moves_leaders:
      return "moving JetStream leaders";
    case Effect::moves_clients:
    case Effect::drains_server:
      return "moving its clients away";
    case Effect::moves_replicas:
      return "moving streams";
    case Effect::removes_server:
    case Effect::retires_server:
      return "stopping";
    case Effect::stages_release:
    case Effect::selects_release:
      return "being prepared";
    case Effect::reloads_config:
      return "reloading its configuration";
    case Effect::restarts_server:
      return "restarting";
    case Effect::adds_server:
      return "starting";
    case Effect::runs_command:
      return "waiting for a command";
    default:
      return "being checked";
  }
}

std::pair<std::size_t, std::size_t> count_changed_members(const run::RunState& state) {
  const auto members = playbook::members_of(state.steps);
  const auto changed =
      std::ranges::count_if(members, [&](const auto& node) { return !state.has_steps_left(node); });
  return {static_cast<std::size_t>(changed), members.size()};
}

}  // namespace web
