// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/run_state.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace output {

// The result of comparing JetStream data at the start and end of a run. Every report uses this
// result to state whether data was lost. The counts cover the streams and consumers that existed at
// the start, except consumers that expire automatically.
struct DataVerdict {
  std::size_t streams = 0;
  std::size_t remaining_streams = 0;
  // The number of streams verified as intact. A stream qualifies if it was not recreated, the
  // operator did not accept a risk of losing its data, and retention limits or acks explain every
  // removed message.
  std::size_t complete_streams = 0;
  std::size_t consumers = 0;
  std::size_t remaining_consumers = 0;
  std::uint64_t messages_before = 0;
  std::uint64_t messages_after = 0;
  bool has_smaller_stream = false;
  // One explanation for each stream or consumer that could not be verified as intact, with streams
  // listed first. Example: "stream APP/ORDERS no longer exists".
  std::vector<std::string> differences = {};
  bool is_verified = false;  // the run or its rollback completed and compared the data
};

// Compares the run's initial JetStream state with its final state, `end`. Returns nullopt if the
// run started without JetStream. No I/O.
std::optional<DataVerdict> compare_jetstream_data(const run::RunState& state,
                                                  const cluster::JetStreamBaseline& end);

}  // namespace output
