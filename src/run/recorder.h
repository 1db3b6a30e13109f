// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/journal.h"
#include "run/run_state.h"

#include <string>

namespace run {

// Writes events to the journal and applies them to the run state. After an error the state is
// unchanged, and the caller must not proceed, because every change must be journaled first.
class Recorder {
 public:
  // Initializes the state by replaying the existing events. The journal must outlive the recorder.
  explicit Recorder(Journal& journal) : journal_(journal), state_(fold(journal.events())) {}

  base::Result<void> record(Event event) {
    apply(state_, TRY(journal_.append(std::move(event))));
    return {};
  }

  const std::vector<Event>& events() const { return journal_.events(); }

  // Reserves enough disk space for the journal entries needed to update one node, in case the disk
  // fills up.
  base::Result<void> reserve() { return journal_.reserve(); }

  const RunState& state() const { return state_; }

  const std::string& run() const { return journal_.run(); }

  fs::path directory() const { return journal_.path().parent_path(); }

 private:
  Journal& journal_;

  RunState state_;
};

}  // namespace run
