// SPDX-License-Identifier: Apache-2.0
#include "output/event_format.h"

#include "base/text.h"
#include "gates/condition.h"
#include "output/console.h"
#include "run/exit_code.h"
#include "run/status.h"

#include <fmt/format.h>

namespace output {

namespace {

constexpr std::size_t kMaxNotes = 3;

// Formats an event. Returns an empty string for events that are not printed.
struct EventText {
  const run::Event& event;
  const Terminal& terminal;

  std::string run_id() const { return run::path_id_of(event.run); }

  std::string of_step(const std::string& text) const {
    return fmt::format("{:<24} {}", event.step, text);
  }

  std::string operator()(const run::RunStarted& started) const {
    const auto hop = run::is_later_hop(event.run) ? ": the hop to " + started.release : "";
    if (!terminal.verbose) return terminal.paint(Color::bold, "run " + run_id() + hop);
    return terminal.paint(Color::bold,
                          fmt::format("run {}: {} to {} with playbook {}, {}, started by {}",
                                      run_id(),
                                      started.cluster,
                                      started.release,
                                      started.playbook,
                                      base::count_of(started.steps.list.size(), "step"),
                                      started.user));
  }

  std::string operator()(const run::RunResumed& resumed) const {
    return terminal.paint(Color::bold, fmt::format("run {}: resumed by {}", run_id(), resumed.by));
  }

  std::string operator()(const run::PathContinued& continued) const {
    if (continued.by.empty()) return event.text;
    return (*this)(run::RunResumed{continued.by}) + "; " + event.text;
  }

  std::string operator()(const run::PathStopped& stopped) const {
    return of_ending(stopped.reason);
  }

  std::string operator()(const run::RisksAccepted& accepted) const {
    return "accepted: " + base::join(accepted.entries, ", ");
  }

  // Prints only notes. Errors and risks stop the run and appear in its summary.
  std::string operator()(const run::FindingsRecorded& recorded) const {
    std::vector<std::string> lines;
    for (const auto& finding : recorded.findings) {
      if (!recorded.before_run && finding.severity == findings::Severity::note)
        lines.push_back("note: " + to_line(finding));
    }
    if (lines.size() > kMaxNotes && !terminal.verbose) {
      const auto more = lines.size() - kMaxNotes;
      lines.resize(kMaxNotes);
      lines.push_back(fmt::format("See the report for {} more.", more));
    }
    return base::join(lines, "\n");
  }

  std::string operator()(const run::ClusterSampled&) const {
    return event.text.empty() ? "" : terminal.paint(Color::yellow, event.text);
  }

  std::string operator()(const run::ServerExited& exited) const {
    return terminal.paint(exited.is_evidence_against_change() ? Color::red : Color::yellow,
                          event.text);
  }

  std::string operator()(const run::RequestReceived&) const {
    return terminal.paint(Color::bold, event.text);
  }

  std::string operator()(const run::ApprovalRequested&) const {
    return terminal.paint(Color::yellow, word_for(run::Status::waiting) + ": " + event.text);
  }

  std::string operator()(const run::ApprovalGiven&) const { return event.text; }

  std::string operator()(const run::HoldStarted&) const {
    return terminal.paint(
        Color::yellow,
        fmt::format(
            "on hold{} because {}", event.node.empty() ? "" : " before " + event.node, event.text));
  }

  std::string operator()(const run::HoldEnded&) const { return event.text; }

  std::string operator()(const run::OrderChanged&) const { return event.text; }

  std::string operator()(const run::StepStarted&) const { return of_step("started"); }

  std::string operator()(const run::StepSkipped&) const { return of_step(event.text); }

  std::string operator()(const run::StepWaiting& waiting) const {
    const auto* label = !event.text.contains("waiting") ? "waiting: " : "";
    auto text = terminal.paint(Color::dim, of_step(label + event.text));
    for (const auto& one : waiting.conditions) {
      if (one.met || !terminal.verbose) continue;
      const gates::ConditionResult result{.condition = one.condition,
                                          .node = one.node,
                                          .actual = one.actual,
                                          .expected = one.expected};
      text += "\n  " + result.sentence();
    }
    return text;
  }

  std::string operator()(const run::EvictionSafetyChanged&) const { return of_step(event.text); }

  std::string operator()(const run::StepFinished&) const {
    return of_step(terminal.paint(Color::green, "succeeded") +
                   (event.text.empty() ? "" : ": " + event.text));
  }

  std::string operator()(const run::StepFailed&) const {
    return of_step(terminal.paint(Color::red, "failed: " + event.text));
  }

  std::string operator()(const run::RecoveryStarted&) const {
    return terminal.paint(Color::yellow, event.node + ": reverting changes");
  }

  std::string operator()(const run::RecoveryFinished& finished) const {
    if (!finished.recovered)
      return terminal.paint(Color::red, event.node + ": recovery failed: " + event.text);
    const auto* result =
        finished.restarted ? ": restored to its previous state" : ": the server was not stopped";
    return terminal.paint(Color::yellow, event.node + result);
  }

  std::string operator()(const run::RunPaused& paused) const {
    return of_ending(paused.ending.reason);
  }

  std::string operator()(const run::RunFinished& finished) const {
    return of_ending(finished.ending.reason);
  }

  std::string of_ending(run::Reason reason) const {
    const auto text = word_for(status_of(reason)) + ": " + event.text;
    return terminal.paint(color_of(reason),
                          reason == run::Reason::succeeded ? text : with_reason(text, reason));
  }

  // The other events record data, which the live view and the reports show.
  template <class Data>
  std::string operator()(const Data&) const {
    return {};
  }
};

}  // namespace

Color color_of(run::Reason reason) {
  const int exit_code = exit_code_of(reason);
  if (exit_code == run::kSuccess) return Color::green;
  return exit_code == run::kPaused ? Color::yellow : Color::red;
}

std::string time_of_day(base::WallTime time) {
  return base::format_time(time).substr(11, 8);
}

std::optional<std::string> format_event(const run::Event& event, const Terminal& terminal) {
  const auto text = std::visit(EventText{event, terminal}, event.data);
  if (text.empty()) return std::nullopt;
  return fmt::format("{}  {}", terminal.paint(Color::dim, time_of_day(event.time)), text);
}

}  // namespace output
