// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "output/progress_state.h"
#include "output/run_result.h"
#include "run/event.h"
#include "web/timeline.h"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace web {

// An entry in the run's history: a restart, a failure, or an action of an operator.
struct HistoryEntry {
  base::WallTime time = {};
  std::string what = {};
  std::string by = {};
};

// When a server was last seen running, and from when on it is known to have exited.
struct Sighting {
  base::WallTime running = {};
  std::optional<base::WallTime> gone = {};
};

// The state behind the web page, built by applying a run's events in order. It reuses the state of
// the terminal view and the other reports, so all outputs agree. No I/O.
struct PageState {
  output::ProgressState progress;
  output::RunResult result;
  Timeline timeline;
  std::string natsctl;                                // natsctl version
  std::vector<HistoryEntry> history;                  // ordered by time
  std::map<std::string, std::string> first_versions;  // by node
  // Servers that were rolled back and have not been changed since.
  std::set<std::string> returned;
  std::map<std::string, Sighting> sightings;  // of the watched processes, by node

  // Live status, which the caller must set because it cannot be derived from the journal.
  bool is_active = false;                       // a natsctl process is executing the run
  std::optional<run::RequestReceived> pending;  // control request not yet handled

  void apply(const run::Event& event);

  const run::RunState& state() const { return progress.state; }

  bool is_executing() const { return is_active && !run::result_of(state()); }

  // Returns the failed step that stopped the run or is being undone, or nullptr if there is none.
  const output::StepResult* failed_step() const;

  // Returns the step that is being executed; nullptr if there is none.
  const output::StepResult* current_step() const;
};

}  // namespace web
