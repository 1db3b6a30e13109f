// SPDX-License-Identifier: Apache-2.0
#include "output/run_view.h"

#include "base/text.h"
#include "output/console.h"
#include "output/event_format.h"
#include "output/run_summary.h"
#include "run/control_request.h"
#include "run/event_clock.h"

#include <algorithm>

namespace output {

namespace {

constexpr base::milliseconds kFollowInterval{100};
constexpr std::chrono::seconds kMaxSilence{
    10};  // between log lines for a waiting step, without the live view

std::string describe_way_to_safe_point(const run::RunState& state) {
  if (state.request) return "Finishing the " + std::string(name_of(*state.request)) + ".";
  const auto node = state.node_in_progress();
  return "Finishing " + (node.empty() ? "the current step" : "node " + node) + ", then pausing.";
}

}  // namespace

void RunView::add(const run::Event& event) {
  progress_.apply(event);
  if (format_ == Output::json) events_.push_back(event);
}

void RunView::show(const run::Event& event) {
  const auto health = health_to_approve();
  add(event);

  const bool asks = event.is<run::ApprovalRequested>();
  if (prompt_ && asks) prompt_->open();
  const bool has_changed = event.is<run::ClusterSampled>() && !event.text.empty();
  if (prompt_ && !asks && (has_changed || !event.is<run::ClusterSampled>())) prompt_->close();
  if (event.ending() != nullptr || asks) printer_.clear();

  switch (format_) {
    case Output::jsonl:
      printer_.print(to_json(event).dump());
      break;
    case Output::json:
      if (run::stops_run(event, progress_.state))
        printer_.print(events_to_json(events_).dump_pretty());
      break;
    case Output::text:
      print_text(event);
      break;
  }

  if (asks) print_server_to_approve();
  if (prompt_ && asks) print_question();
  if (prompt_ && has_changed && progress_.state.question) prompt_->open();
  if (event.is<run::ClusterSampled>() && health != health_to_approve()) {
    // Show the current health, since the operator may answer hours later.
    if (prompt_) prompt_->close();
    print_server_to_approve();
    if (prompt_) prompt_->open();
  }
}

std::string RunView::health_to_approve() const {
  const auto& question = progress_.state.question;
  const auto at = question ? progress_.statuses.find(question->node) : progress_.statuses.end();
  return at == progress_.statuses.end() ? std::string() : at->second.state();
}

void RunView::print_server_to_approve() {
  const auto text = describe_server_to_approve(progress_);
  if (format_ == Output::text && !text.empty())
    printer_.print(std::string(base::trim(wrap(text, printer_.terminal().width))));
}

// The command is not wrapped, so that it can be copied.
void RunView::print_question() {
  const auto& state = progress_.state;
  if (format_ != Output::text) return print_error(run::describe_wait(state));
  printer_.print("To approve from another terminal:\n  " +
                 run::command_line(state.state_dir, {"resume", run::path_id_of(state.run)}));
}

bool RunView::should_print(const run::Event& event) const {
  const auto& terminal = printer_.terminal();
  if (event.is<run::StepWaiting>()) {
    if (terminal.smart) return false;  // shown in the live view
    return terminal.verbose ||
           event.time - std::max(last_line_, progress_.step_started) >= kMaxSilence;
  }
  if (terminal.verbose) return true;
  if (event.is<run::StepFinished>()) {
    const auto* step = progress_.state.find(event.step);
    const bool has_changed =
        step != nullptr && step->type().changes() && !progress_.is_step_skipped;
    return has_changed || !event.text.empty();
  }
  // The confirmation prompt has already shown the findings and accepted risks.
  return !event.is<run::StepStarted>() && !event.is<run::StepSkipped>() &&
         !event.is<run::RisksAccepted>() && !event.is<run::OrderChanged>();
}

void RunView::print_text(const run::Event& event) {
  const auto& terminal = printer_.terminal();
  std::string text;
  if (run::stops_run(event, progress_.state)) {
    text = "\n" + summary_text(progress_, terminal);
  } else if (event.ending() != nullptr) {
    if (const auto hop = hop_text(progress_, terminal); !hop.empty()) text = "\n" + hop + "\n";
  } else if (const auto line = should_print(event) ? format_event(event, terminal) : std::nullopt) {
    last_line_ = event.time;
    // Truncate a failure to one line, since the summary prints it in full.
    const bool is_repeated =
        event.is<run::StepFailed>() && !terminal.verbose && !progress_.state.request;
    const auto time = line->substr(0, line->find("  ") + 2);
    text = is_repeated ? clip(line->substr(0, line->find('\n')), terminal.width) + "\n"
                       : wrap_after(time, line->substr(time.size()), terminal.width);
  }
  if (!text.empty()) printer_.print(text.substr(0, text.size() - 1));
}

base::Result<void> RunView::follow(run::PathReader& reader,
                                   base::Clock& clock,
                                   const std::stop_token& stop,
                                   const std::function<bool()>& is_active) {
  const auto& terminal = printer_.terminal();
  const auto& state = progress_.state;
  std::optional<run::Event> unprinted;  // a wait not yet printed; it is journaled only on change
  run::EventClock event_clock(clock);
  for (;;) {
    const bool is_last_read = stop.stop_requested() || !is_active();
    const auto events = reader.read();
    if (!events || is_last_read) printer_.clear();
    if (!events) return events.error();
    for (const auto& event : *events) {
      event_clock.advance_to(event.time);
      show(event);
      if (run::stops_run(event, state)) return {};
      if (event.is<run::ClusterSampled>()) continue;
      unprinted = event.is<run::StepWaiting>() && last_line_ < event.time ? std::optional(event)
                                                                          : std::nullopt;
    }
    if (is_last_read) return {};

    if (unprinted) unprinted->time = event_clock.now();
    if (unprinted && format_ == Output::text && should_print(*unprinted))
      print_text(*std::exchange(unprinted, std::nullopt));

    if (interrupt_ != nullptr && interrupt_->take_acknowledgment()) {
      printer_.clear();
      if (prompt_) prompt_->close();
      print_error(describe_way_to_safe_point(state) + " " + base::Interrupt::kHowToStop);
    }

    if (prompt_) prompt_->poll();
    const bool is_asking = prompt_ && state.question;  // a redraw would erase the input
    if (format_ == Output::text && terminal.smart && !state.run.empty() && !state.reason &&
        !is_asking)
      printer_.show(render(progress_, event_clock.now(), terminal));
    clock.wait(kFollowInterval, stop);
  }
}

base::Json events_to_json(const std::vector<run::Event>& events) {
  const auto state = run::fold(events);
  const auto result = run::result_of(state);
  auto document = base::Json::object({{"run", run::path_id_of(state.run)}});
  document.set("reason", result ? base::Json(id_of(*result)) : base::Json());
  document.set("exit_code", result ? base::Json(exit_code_of(*result)) : base::Json());
  document.set("text", run::message_of(state));
  document.set("change", to_json(run::change_of_path(state)));
  auto hops = base::Json::array();
  for (const auto& hop : run::hops_of(state)) {
    const auto reason = hop.state ? hop.state->reason : std::nullopt;
    hops.push(base::Json::object({{"release", hop.release},
                                  {"reason", reason ? base::Json(id_of(*reason)) : base::Json()}}));
  }
  document.set("hops", std::move(hops));

  const auto summary = summarize(state);
  document.set("impact", base::Json(summary.about(run::Topic::impact)));
  document.set("follow_ups", base::Json(summary.about(run::Topic::follow_up)));
  auto statements = base::Json::array();
  for (const auto& one : summary.statements)
    statements.push(base::Json::object({{"topic", one.label()}, {"text", one.text}}));
  document.set("summary", std::move(statements));

  auto commands = base::Json::array();
  for (const auto& option : summary.next)
    commands.push(base::Json::object({{"purpose", option.purpose}, {"command", option.command}}));
  document.set("next", std::move(commands));

  auto found = base::Json::array();
  for (const auto& finding : summary.findings)
    found.push(to_json(finding));
  document.set("findings", std::move(found));

  auto list = base::Json::array();
  for (const auto& event : events) {
    if (!event.is<run::ClusterSampled>()) list.push(to_json(event));
  }
  document.set("events", std::move(list));
  return document;
}

}  // namespace output
