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

// What a person did: "approved B", by "alice@laptop".
struct Intervention {
  base::WallTime time = {};
  std::string what = {};
  std::string by = {};
};

// All that the page knows about a run: a fold over its events. It contains the folds of the
// terminal view and of the other reports, so that all say the same. Pure.
struct PageState {
  output::ProgressState progress;
  output::RunResult result;
  Timeline timeline;
  std::string natsctl;  // its version
  run::Ending ending;   // the latest
  std::vector<Intervention> interventions;
  std::map<std::string, std::string> first_versions;  // by node
  // Members that were returned to their previous release, until they are changed again.
  std::set<std::string> returned;

  // These two are not in the journal.
  bool is_active = false;                       // a natsctl process executes the run
  std::optional<run::RequestReceived> pending;  // that process has not acted on it yet

  void apply(const run::Event& event);

  const run::RunState& state() const { return progress.state; }

  // Returns the failed step that has stopped the run or is being undone; nullptr if there is none.
  const output::StepResult* failed_step() const;

  // Returns the step that is being executed; nullptr if there is none.
  const output::StepResult* current_step() const;
};

}  // namespace web
