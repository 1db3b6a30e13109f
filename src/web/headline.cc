// SPDX-License-Identifier: Apache-2.0
#include "web/headline.h"

#include "output/event_format.h"
#include "playbook/playbook.h"

#include <algorithm>

#include <fmt/format.h>

namespace web {

namespace {

using playbook::Effect;
using run::Reason;

// Appends a period if needed. Does not capitalize the text, because it may start with a name.
std::string as_sentence(const std::string& text) {
  return text.empty() || text.ends_with('.') || text.ends_with('?') ? text : text + ".";
}

std::string predicate_of(const PageState& page, Status status) {
  const auto& state = page.state();
  const auto* failed = page.failed_step();
  if (state.path.is_between_hops)
    return status == Status::failed ? "failed between two hops" : predicate_for(status);
  if (status == Status::running) {
    if (state.request == run::ControlRequest::rollback) return "is being rolled back";
    if (state.request) return "is being aborted";
    if (failed != nullptr) return "is recovering from a failure";
  }
  if (status != Status::failed) return predicate_for(status);
  if (state.reason == Reason::failed_and_rolled_back) return "failed and was rolled back";
  return failed == nullptr || failed->node.empty() ? "failed" : "failed at " + failed->node;
}

std::string describe_progress(const run::RunState& state) {
  const auto [changed, all] = count_changed_members(state);
  if (all == 0 || state.request) return {};
  if (changed == 0) return "Servers are changed one at a time.";
  return fmt::format("{} of {} servers {} done.", changed, all, changed == 1 ? "is" : "are");
}

std::string describe_current_step(const PageState& page) {
  if (const auto node = page.state().node_in_progress(); is_returning(page.state().phase_of(node)))
    return node + " is being rolled back to its previous version.";
  const auto* step = page.current_step();
  if (step == nullptr) return {};
  if (!step->node.empty()) return fmt::format("{} is {}.", step->node, activity_of(*step));
  return fmt::format("The {} step is in progress.", step->action);
}

// No samples are journaled between two hops.
std::vector<std::string> describe_wait_for_hop(const run::RunState& state) {
  if (!state.succeeded()) return {};
  std::vector sentences = {
      fmt::format("The servers are shown as they were when they reached {}.", state.release)};
  if (state.path.message != state.message)
    sentences.push_back(fmt::format(
        "At {} UTC, natsctl began {}.", output::time_of_day(state.ended), state.path.message));
  return sentences;
}

std::vector<std::string> details_of(const PageState& page, Status status) {
  const auto& state = page.state();
  switch (status) {
    case Status::running:
      if (state.path.is_between_hops) return describe_wait_for_hop(state);
      return {describe_progress(state), describe_current_step(page)};
    case Status::waiting:
      return {as_sentence(state.question->text), output::describe_server_to_approve(page.progress)};
    case Status::held:
      return {describe_progress(state),
              "No more servers will be stopped until the hold is released."};
    default:
      return {};  // the summary has them
  }
}

}  // namespace

Status status_of(const PageState& page) {
  return run::status_of(page.state(), page.is_active);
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
  if (status == Status::failed || page.failed_step() != nullptr)
    headline.cause = run::message_of(state);
  return headline;
}

std::string activity_of(const output::StepResult& step) {
  switch (playbook::action_type(step.action).effect) {
    case Effect::moves_leaders:
      return "moving JetStream leaders";
    case Effect::moves_clients:
    case Effect::drains_server:
      return "draining";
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
