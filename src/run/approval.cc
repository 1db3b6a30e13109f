// SPDX-License-Identifier: Apache-2.0
#include "run/approval.h"

#include "base/first_few.h"
#include "base/printable.h"
#include "base/process.h"
#include "base/surroundings.h"
#include "base/text.h"
#include "base/wait.h"
#include "playbook/compiler.h"
#include "playbook/operation_type.h"
#include "playbook/turn.h"
#include "run/provisions/leftovers.h"

#include <algorithm>
#include <chrono>
#include <ranges>
#include <utility>

#include <fmt/format.h>

namespace run {

namespace {

using base::Result;
using playbook::Step;

constexpr std::chrono::seconds kHoldTimeout(30);
constexpr std::chrono::seconds kHoldInterval(3);
constexpr std::size_t kMaxQuotedBytes = 200;
constexpr std::size_t kMaxNodesInQuestion = 3;

bool asks_after_next_node(const RunState& state) {
  const auto approve = state.controls.approve;
  return approve == Approve::each_node ||
         (approve == Approve::first_node && state.approved.empty());
}

// Returns the most recently changed member if it needs approval, or an empty string otherwise.
std::string node_to_approve(const RunState& state) {
  if (!asks_after_next_node(state)) return {};
  auto node =
      state.controls.approve == Approve::each_node ? state.controls.previous_node : std::string();
  for (const auto& step : state.steps.list) {
    if (state.done.contains(step.id) && step.changes_member()) node = step.node;
  }
  return state.approved.contains(node) ? std::string() : node;
}

// Returns whether `next` belongs to a member whose changes have not begun.
bool begins_member(const Execution& run, const Step& next) {
  const auto& state = run.state();
  const auto is_touched = [&](const std::string& id) {
    return state.phase_of(next.node) != NodePhase::pending && state.ever_touched.contains(id) &&
           state.find(id)->changes_member();
  };
  return run.context.plan.is_member(next.node) &&
         std::ranges::none_of(state.node_steps_through(next.id), is_touched);
}

std::string approval_question(const std::string& done, const Execution& run) {
  if (done.empty())
    return fmt::format("Nothing has been changed yet. Start the {}{}?",
                       playbook::operation_of(run.state().steps).noun,
                       run.options.target);
  std::vector<std::string> nodes;
  for (const auto* step : run.state().remaining_steps()) {
    if (run.context.plan.is_member(step->node) && !std::ranges::contains(nodes, step->node))
      nodes.push_back(step->node);
  }
  if (run.state().controls.approve == Approve::each_node) nodes.resize(1);
  // The first approval of a later hop is that of the previous hop's last server.
  const bool is_new_hop = run.state().phase_of(done) == NodePhase::pending;
  return fmt::format(
      "{}. Continue with {}{}?",
      is_new_hop ? "All servers run " + run.state().version_before(done) : done + " is done",
      base::first_few(nodes, kMaxNodesInQuestion),
      run.options.target);
}

// Returns ": " and the first line of the output, or nothing if there is none.
std::string quote_output(const std::string& output) {
  auto line = base::split(base::trim(output), '\n').front();
  if (line.empty()) return {};
  return ": " + base::printable(base::shortened(line, kMaxQuotedBytes));
}

// Runs the --hold-while command. Returns the reason to hold the run, or an empty string to
// continue.
std::string hold_reason(const Execution& run, const std::string& node) {
  const auto& controls = run.state().controls;
  auto command = base::operator_command(controls.hold_while,
                                        {.argv = {},
                                         .timeout = kHoldTimeout,
                                         .environment = {{"NATSCTL_NODE", node}},
                                         .logged_as = "the --hold-while command"});
  // A failed `cd` exits with 1 in some shells, which would let the run continue.
  const auto* in_directory = R"(cd "$0" || exit 126; exec "$@")";
  command.argv.insert(command.argv.begin(),
                      {"/bin/sh", "-c", in_directory, controls.hold_directory});
  const auto result = run.options.run_command(command);

  if (!result && result.error().code == base::ErrorCode::timeout) {
    return "the --hold-while command did not finish within " + base::format_duration(kHoldTimeout);
  }
  if (!result) return "the --hold-while command could not be run: " + result.error().what;
  if (result->status == 1) return {};
  if (result->ok())
    return "the --hold-while command requested a hold" + quote_output(result->output);
  return fmt::format("the --hold-while command failed with exit code {}{}",
                     result->status,
                     quote_output(result->output));
}

// Returns false if the run has to stop before `is_done` returns true.
Result<bool> wait_unless_stopped(Execution& run,
                                 const base::Wait& wait,
                                 const std::function<Result<bool>()>& is_done) {
  auto context = base::wait_context();
  context.stop = run.options.graceful;
  const base::WaitScope scope(std::move(context));
  const auto ended = base::wait_until(
      wait, [&]() -> Result<bool> { return run.is_stop_requested() || TRY(is_done()); });
  if (!ended && ended.error().code != base::ErrorCode::canceled) return ended.error();
  return !run.is_stop_requested();
}

// A wait may last as long as a pause (I46).
Result<void> prepare_to_wait(Execution& run) {
  run.hold_members();
  return run.provisions.converge({.kind = Occasion::Kind::wait});
}

// `done` is the member that was just changed, or empty before the first step.
Result<WaitResult> wait_for_approval(Execution& run, const std::string& done, const Step& next) {
  TRY(prepare_to_wait(run));
  // Take a fresh sample for the prompt: the last step may have moved leaders and clients.
  TRY(run.recorder.record(
      {.data = ClusterSampled{cluster::server_statuses(run.context.poller.fetch())}}));
  const auto impact = describe_lasting_impact(run);
  TRY(run.recorder.record(
      {.step = next.id,
       .node = done,
       .text = impact + (impact.empty() ? "" : " ") + approval_question(done, run),
       .data = ApprovalRequested{}}));
  const auto question = run.state().question->seq;
  const auto is_approved = [&]() -> Result<bool> {
    const auto given = run.options.pending_approval(question);
    if (given) TRY(run.record_approval(done, given->by));
    return given.has_value();
  };
  return TRY(wait_unless_stopped(run, {}, is_approved)) ? WaitResult::after_waiting
                                                        : WaitResult::stop_requested;
}

Result<WaitResult> wait_while_held(Execution& run, const Step& next) {
  if (run.state().controls.hold_while.empty()) return WaitResult::at_once;
  bool has_waited = false;
  const auto is_free = [&]() -> Result<bool> {
    const auto reason = hold_reason(run, next.node);
    TRY(base::check_canceled());
    if (reason.empty()) {
      if (has_waited)
        TRY(run.recorder.record(
            {.node = next.node, .text = "the hold was released", .data = HoldEnded{}}));
      return true;
    }
    if (!std::exchange(has_waited, true)) TRY(prepare_to_wait(run));
    if (reason != run.state().hold) {
      TRY(run.recorder.record(
          {.step = next.id, .node = next.node, .text = reason, .data = HoldStarted{}}));
    }
    return false;
  };

  if (!TRY(wait_unless_stopped(run, {.interval = kHoldInterval}, is_free)))
    return WaitResult::stop_requested;
  return has_waited ? WaitResult::after_waiting : WaitResult::at_once;
}

}  // namespace

bool waits_before_first_step(const playbook::Steps& steps) {
  return playbook::members_of(steps).empty() &&
         (!playbook::operation_of(steps).is_rolling ||
          std::ranges::any_of(steps.list, &Step::reloads_config));
}

bool is_on_trial(const RunState& state, const Step& step) {
  if (step.action != playbook::kAnalyzeCanary || step.stage != playbook::Stage::verify ||
      !playbook::restarts(state.steps, step.node))
    return false;
  for (const auto* later : state.remaining_steps()) {
    if (later->action == "soak" || (later->gate && later->gate->name == playbook::kCanaryGate))
      return true;
    if (later->is_of_member() && later->node != step.node) return asks_after_next_node(state);
  }
  return false;
}

std::optional<Step> find_trial_before(const Execution& run, const Step& next) {
  const auto& state = run.state();
  const auto node = node_to_approve(state);
  if (node.empty() || !begins_member(run, next)) return std::nullopt;
  for (const auto& step : std::views::reverse(state.steps.list)) {
    if (step.node == node && state.done.contains(step.id) && is_on_trial(state, step)) return step;
  }
  return std::nullopt;
}

Result<WaitResult> wait_for_approval_and_hold(Execution& run, const Step& next) {
  const auto& state = run.state();
  if (waits_before_first_step(state.steps)) {
    const bool is_first = state.done.empty() && state.ever_touched.empty();
    if (is_first && state.controls.approve != Approve::never && state.approved.empty())
      return wait_for_approval(run, {}, next);
    // Moving the streams may have taken hours.
    const bool retires = next.type().effect == playbook::Effect::retires_server &&
                         !state.ever_touched.contains(next.id);
    return is_first || retires ? wait_while_held(run, next) : WaitResult::at_once;
  }

  if (!begins_member(run, next)) return WaitResult::at_once;
  if (const auto done = node_to_approve(state); !done.empty())
    return wait_for_approval(run, done, next);
  return wait_while_held(run, next);
}

}  // namespace run
