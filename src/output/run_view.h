// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "base/interrupt.h"
#include "output/approval_prompt.h"
#include "output/console.h"
#include "output/line_printer.h"
#include "output/progress_state.h"
#include "run/journal.h"

#include <cstdio>
#include <functional>
#include <optional>
#include <stop_token>
#include <utility>
#include <vector>

namespace output {

// Prints a run as it proceeds. It knows only the events, so a new run, a resumed run and the run of
// another process look the same.
//
//   text   one line for each step that did something, and a summary at the end; one line for each
//          event if verbose; on a terminal also a block with the progress, below the lines
//   jsonl  each event as one line of JSON
//   json   one document when the run stops
//
// Not thread-safe.
class RunView {
 public:
  RunView(std::FILE* out, Output format, const Terminal& terminal)
      : format_(format), printer_(out, terminal) {}

  // For the process that executes the run: after the first Ctrl-C, follow() says on stderr what the
  // run is finishing. `interrupt` must outlive the view.
  void acknowledge_signals(const base::Interrupt& interrupt) { interrupt_ = &interrupt; }

  // For the same process: follow() asks for approvals, and passes the answers to `send`.
  void take_answers(std::function<void(run::ControlRequest)> send) {
    prompt_.emplace(std::move(send));
  }

  // Takes note of an event without printing it.
  void add(const run::Event& event);

  // Takes note of an event and prints it.
  void show(const run::Event& event);

  // Shows the events that `reader` has yet to read, as they are written. Returns after an event that
  // stops the run, when `is_active` says that nobody executes the run, or when `stop` is requested.
  // In the last two cases it first shows all that was written before.
  base::Result<void> follow(run::JournalReader& reader,
                            base::Clock& clock,
                            const std::stop_token& stop,
                            const std::function<bool()>& is_active);

 private:
  bool deserves_line(const run::Event& event) const;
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
  std::vector<run::Event> events_;  // only for the format json
};

// Returns a run as one JSON document: {"run", "reason", "exit_code", "text", "harm", "left", "next",
// "findings", "events"}. `next` has the commands that lead on. It omits the samples of the cluster.
base::Json events_to_json(const std::vector<run::Event>& events);

}  // namespace output
