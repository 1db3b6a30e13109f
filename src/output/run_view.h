// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "base/interrupt.h"
#include "output/approval_prompt.h"
#include "output/console.h"
#include "output/line_printer.h"
#include "output/progress_state.h"
#include "run/path_reader.h"

#include <cstdio>
#include <functional>
#include <optional>
#include <stop_token>
#include <utility>
#include <vector>

namespace output {

// Prints a run's progress. The view uses only journal events, so new runs, resumed runs and runs in
// another process look the same.
//
//   text   one line for each step that did something, and a summary at the end; one line for each
//          event if verbose; on a terminal, a live progress display follows these lines
//   jsonl  each event as one line of JSON
//   json   one document when the run stops
//
// Not thread-safe.
class RunView {
 public:
  RunView(std::FILE* out, Output format, const Terminal& terminal)
      : format_(format), printer_(out, terminal) {}

  // Makes follow() acknowledge the first Ctrl-C with a message on stderr, such as "Finishing node
  // A, then pausing." Call this only in the process that executes the run. `interrupt` must outlive
  // the view.
  void acknowledge_signals(const base::Interrupt& interrupt) { interrupt_ = &interrupt; }

  // Makes follow() prompt for approvals and pass the answers to `send`. Call this only in the
  // process that executes the run.
  void take_answers(std::function<void(run::ControlRequest)> send) {
    prompt_.emplace(std::move(send));
  }

  // Applies the event to the view's state without printing anything.
  void add(const run::Event& event);

  // Applies the event to the view's state, and prints the event.
  void show(const run::Event& event);

  // Prints new events from `reader` as they are written. Returns after an event that stops the run,
  // when `is_active` returns false, or when `stop` is requested. In the last two cases, first
  // prints all events written so far.
  base::Result<void> follow(run::PathReader& reader,
                            base::Clock& clock,
                            const std::stop_token& stop,
                            const std::function<bool()>& is_active);

 private:
  bool should_print(const run::Event& event) const;
  void print_question();
  void print_server_to_approve();
  std::string health_to_approve() const;
  void print_text(const run::Event& event);

  Output format_;
  LinePrinter printer_;
  ProgressState progress_;
  base::WallTime last_line_;  // time of the event that was printed last
  const base::Interrupt* interrupt_ = nullptr;
  std::optional<ApprovalPrompt> prompt_;
  std::vector<run::Event> events_;  // collected only for Output::json
};

// Returns a run as one JSON document: {"run", "reason", "exit_code", "text", "change", "hops", "impact", "follow_ups",
// "summary", "next", "findings", "events"}. `next` lists the recovery options. Cluster samples are omitted.
base::Json events_to_json(const std::vector<run::Event>& events);

}  // namespace output
