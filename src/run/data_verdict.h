// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/run_state.h"

#include <set>
#include <string>

namespace run {

// The comparison of the JetStream data at the start of a run and at its last stop. It covers the
// streams and consumers that existed at the start, except consumers that expire automatically.
struct DataVerdict {
  std::string brief = {};  // "3 of 3 streams are complete"; empty unless the run verified the data
  std::string full = {};  // with the peers, the counts and each difference; empty without JetStream
  std::string lost_acks = {};       // the consumers that an unexpected exit may have reset
  std::set<std::string> lost = {};  // paths of the streams that are gone or have lost messages
};

// A stream is complete if it was not recreated, the operator did not accept a risk of losing its data,
// retention limits or acks explain every removed message, and natsctl has compared those removals
// (cluster::are_removals_compared()). No I/O.
DataVerdict compare_jetstream_data(const RunState& state);

}  // namespace run
