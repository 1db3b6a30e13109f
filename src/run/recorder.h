// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/journal.h"
#include "run/observer.h"
#include "run/run_state.h"

#include <string>

namespace run {

// Records events: writes each to the journal, applies it to the run state and passes it to the
// observer. On an error nothing was applied or passed on, and the caller must not proceed: every
// effect needs a durable intent.
class Recorder {
 public:
  // Both must outlive the recorder. The initial state is that of the existing events.
  Recorder(Journal& journal, Observer& observer)
      : journal_(journal), observer_(observer), state_(fold(journal.events())) {}

  base::Result<void> record(Event event) {
    const auto written = TRY(journal_.append(std::move(event)));
    apply(state_, written);
    observer_.on_event(written);
    return {};
  }

  // See Journal::reserve().
  base::Result<void> reserve() { return journal_.reserve(); }

  const RunState& state() const { return state_; }

  const std::string& run() const { return journal_.run(); }

  fs::path directory() const { return journal_.directory(); }

 private:
  Journal& journal_;
  Observer& observer_;
  RunState state_;
};

}  // namespace run
