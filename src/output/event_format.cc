// SPDX-License-Identifier: Apache-2.0
#include "output/event_format.h"

#include "base/text.h"
#include "run/exit_code.h"

#include <fmt/format.h>

namespace output {

namespace {

using run::EventKind;

std::string format_text(const run::Event& event, const Terminal& terminal) {
  const auto step = fmt::format("{:<24}", event.step);
  switch (event.kind) {
    case EventKind::run_started:
      return terminal.paint(
          Color::bold,
          fmt::format("run {}: {} to {} with playbook {}, {}",
                      event.run,
                      event.data["cluster"].text(),
                      event.data["release"].text(),
                      event.data["playbook"].text(),
                      base::count_of(event.data["steps"]["steps"].items().size(), "step")));
    case EventKind::run_resumed:
      return terminal.paint(Color::bold, fmt::format("run {}: resumed", event.run));
    case EventKind::request_received:
      return terminal.paint(Color::bold, event.text);
    case EventKind::baseline_recorded:
    case EventKind::loss_recorded:
    case EventKind::replicas_recorded:
      return {};
    case EventKind::order_changed:
      return event.text;
    case EventKind::step_started:
      return fmt::format("{} started", step);
    case EventKind::step_skipped:
      return fmt::format("{} {}", step, event.text);
    case EventKind::step_waiting:
      return terminal.paint(Color::dim, fmt::format("{} waiting: {}", step, event.text));
    case EventKind::step_finished:
      return fmt::format("{} {}{}",
                         step,
                         terminal.paint(Color::green, "succeeded"),
                         event.text.empty() ? "" : ": " + event.text);
    case EventKind::step_failed:
      return fmt::format(
          "{} {}", step, terminal.paint(Color::red, fmt::format("failed: {}", event.text)));
    case EventKind::recovery_started:
      return terminal.paint(Color::yellow, fmt::format("{}: recovery started", event.node));
    case EventKind::recovery_finished: {
      const bool is_recovered = event.data["recovered"].boolean();
      return is_recovered
                 ? terminal.paint(Color::yellow,
                                  event.node + (event.data["member"].boolean(true)
                                                    ? ": recovered; it runs its previous release"
                                                    : ": removed"))
                 : terminal.paint(Color::red,
                                  fmt::format("{}: recovery failed: {}", event.node, event.text));
    }
    case EventKind::run_paused:
      return terminal.paint(Color::yellow, fmt::format("paused: {}", event.text));
    case EventKind::run_interrupted:
      return terminal.paint(Color::yellow, event.text);
    case EventKind::run_finished: {
      const bool is_success = event.data["exit_code"].integer() == run::kSuccess;
      return terminal.paint(is_success ? Color::green : Color::red,
                            fmt::format("finished: {}", event.text));
    }
  }
  return {};
}

}  // namespace

std::string time_of_day(base::WallTime time) {
  return base::format_time(time).substr(11, 8);
}

std::optional<std::string> format_event(const run::Event& event, const Terminal& terminal) {
  const auto text = format_text(event, terminal);
  if (text.empty()) return std::nullopt;
  return fmt::format("{}  {}", terminal.paint(Color::dim, time_of_day(event.time)), text);
}

}  // namespace output
