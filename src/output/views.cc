// SPDX-License-Identifier: Apache-2.0
#include "output/views.h"

#include "output/event_format.h"

namespace output {

namespace {

void write(std::FILE* out, const std::string& json) {
  const auto text = for_terminal(json) + '\n';
  std::fwrite(text.data(), 1, text.size(), out);
  std::fflush(out);
}

}  // namespace

bool is_end_of_run(const run::Event& event) {
  return event.kind == run::EventKind::run_finished || event.kind == run::EventKind::run_paused ||
         event.kind == run::EventKind::run_interrupted;
}

void ProgressView::on_event(const run::Event& event) {
  progress_.apply(event);
  const bool is_in_progress_view =
      printer_.terminal().smart && event.kind == run::EventKind::step_waiting;
  if (is_end_of_run(event)) printer_.clear();
  if (const auto line = format_event(event, printer_.terminal()); line && !is_in_progress_view)
    printer_.print(*line);
  if (!is_end_of_run(event)) redraw();
}

void ProgressView::on_snapshot(const cluster::Snapshot& snapshot) {
  progress_.snapshot = snapshot;
  redraw();
}

void ProgressView::redraw() {
  if (!printer_.terminal().smart || progress_.state.run.empty() || progress_.state.exit_code)
    return;
  printer_.show(render(progress_, clock_.wall(), printer_.terminal()));
}

void EventPrinter::on_event(const run::Event& event) {
  write(out_, to_json(event).dump());
}

void EventPrinter::on_snapshot(const cluster::Snapshot&) {}

void DocumentPrinter::on_event(const run::Event& event) {
  events_.push_back(event);
  if (is_end_of_run(event)) write(out_, events_to_json(events_).dump_pretty());
}

void DocumentPrinter::on_snapshot(const cluster::Snapshot&) {}

base::Json events_to_json(const std::vector<run::Event>& events) {
  const auto state = run::fold(events);
  auto list = base::Json::array();
  for (const auto& event : events)
    list.push(to_json(event));
  auto document = base::Json::object({{"run", state.run}, {"text", state.reason}});
  document.set("exit_code", state.exit_code ? base::Json(*state.exit_code) : base::Json());
  document.set("events", std::move(list));
  return document;
}

}  // namespace output
