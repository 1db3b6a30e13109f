// SPDX-License-Identifier: Apache-2.0
#include "output/run_view.h"

#include "output/console.h"
#include "output/event_format.h"
#include "run/control_request.h"

namespace output {

namespace {

constexpr base::milliseconds kFollowInterval{100};

std::string describe_way_to_safe_point(const run::RunState& state) {
  if (state.request) return "Finishing the " + std::string(name_of(*state.request)) + ".";
  const auto node = state.recovering.value_or(state.node_in_progress());
  return "Finishing " + (node.empty() ? "the current step" : "node " + node) + ", then pausing.";
}

}  // namespace

void RunView::add(const run::Event& event) {
  progress_.apply(event);
  if (format_ == Output::json) events_.push_back(event);
}

void RunView::show(const run::Event& event) {
  add(event);
  if (event.ending() != nullptr) printer_.clear();
  switch (format_) {
    case Output::jsonl:
      printer_.print(to_json(event).dump());
      break;
    case Output::json:
      if (event.ending() != nullptr) printer_.print(events_to_json(events_).dump_pretty());
      break;
    case Output::text:
      if (printer_.terminal().smart && event.is<run::StepWaiting>()) break;  // the block shows it
      if (const auto line = format_event(event, printer_.terminal())) printer_.print(*line);
      break;
  }
}

base::Result<void> RunView::follow(run::JournalReader& reader,
                                   base::Clock& clock,
                                   const std::stop_token& stop,
                                   const std::function<bool()>& is_active) {
  const auto& terminal = printer_.terminal();
  const auto& state = progress_.state;
  for (;;) {
    const bool is_last_read = stop.stop_requested() || !is_active();
    const auto events = reader.read();
    if (!events || is_last_read) printer_.clear();
    if (!events) return events.error();
    for (const auto& event : *events) {
      show(event);
      if (event.ending() != nullptr) return {};
    }
    if (is_last_read) return {};
    if (interrupt_ != nullptr && interrupt_->take_acknowledgment()) {
      printer_.clear();
      print_error(describe_way_to_safe_point(state) + " " + base::Interrupt::kHowToStop);
    }
    if (format_ == Output::text && terminal.smart && !state.run.empty() && !state.reason)
      printer_.show(render(progress_, clock.wall(), terminal));
    clock.wait(kFollowInterval, stop);
  }
}

base::Json events_to_json(const std::vector<run::Event>& events) {
  const auto state = run::fold(events);
  auto document = base::Json::object({{"run", state.run}});
  document.set("reason", state.reason ? base::Json(id_of(*state.reason)) : base::Json());
  document.set("exit_code", state.reason ? base::Json(exit_code_of(*state.reason)) : base::Json());
  document.set("text", state.message);
  auto found = base::Json::array();
  for (const auto& finding : state.findings)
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
