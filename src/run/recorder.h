// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/journal.h"
#include "run/run_state.h"

#include <string>

namespace run {

// Records events: writes each to the journal and applies it to the run state. On an error nothing
// was applied, and the caller must not proceed: every effect needs a durable intent.
class Recorder {
 public:
  // The journal must outlive the recorder. The initial state is that of the existing events.
  explicit Recorder(Journal& journal) : journal_(journal), state_(fold(journal.events())) {}

  base::Result<void> record(Event event) {
    apply(state_, TRY(journal_.append(std::move(event))));
    return {};
  }

  // See Journal::reserve().
  base::Result<void> reserve() { return journal_.reserve(); }

  const RunState& state() const { return state_; }

  const std::string& run() const { return journal_.run(); }

  fs::path directory() const { return journal_.path().parent_path(); }

 private:
  Journal& journal_;

  RunState state_;
};

}  // namespace run
