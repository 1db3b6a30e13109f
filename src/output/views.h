// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "output/console.h"
#include "output/line_printer.h"
#include "output/progress_state.h"
#include "run/observer.h"

#include <cstdio>
#include <memory>
#include <vector>

// Observers of a run, one for each output format. They can neither fail nor influence the run.
namespace output {

// Live view for users. On a terminal, events are printed as permanent lines above a block with the
// progress. Otherwise only the lines are printed.
class ProgressView final : public run::Observer {
 public:
  // The clock must outlive the view.
  ProgressView(std::FILE* out, const Terminal& terminal, const base::Clock& clock)
      : printer_(out, terminal), clock_(clock) {}

  void on_event(const run::Event& event) override;
  void on_snapshot(const cluster::Snapshot& snapshot) override;

 private:
  void redraw();

  LinePrinter printer_;
  const base::Clock& clock_;
  ProgressState progress_;
};

// Prints each event as one line for programs, as it happens.
class EventPrinter final : public run::Observer {
 public:
  explicit EventPrinter(std::FILE* out) : out_(out) {}

  void on_event(const run::Event& event) override;
  void on_snapshot(const cluster::Snapshot& snapshot) override;

 private:
  std::FILE* out_;
};

// Prints all events as one JSON document when the run ends.
class DocumentPrinter final : public run::Observer {
 public:
  explicit DocumentPrinter(std::FILE* out) : out_(out) {}

  void on_event(const run::Event& event) override;
  void on_snapshot(const cluster::Snapshot& snapshot) override;

 private:
  std::FILE* out_;
  std::vector<run::Event> events_;
};

// Returns a run's events as one JSON document: {"run", "exit_code", "text", "events"}.
base::Json events_to_json(const std::vector<run::Event>& events);

// Returns whether natsctl stops processing the run after this event.
bool is_end_of_run(const run::Event& event);

}  // namespace output
