// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/run_state.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace output {

// The result of comparing JetStream data at the start and end of a run. All outputs base their
// statements about data on this result. Counts cover what existed at the start, excluding consumers
// that expire.
struct DataVerdict {
  std::size_t streams = 0;
  std::size_t remaining_streams = 0;
  // Streams that were not recreated, have no accepted data risk, and lost messages only to limits
  // or acks.
  std::size_t complete_streams = 0;
  std::size_t consumers = 0;
  std::size_t remaining_consumers = 0;
  std::uint64_t messages_before = 0;
  std::uint64_t messages_after = 0;
  bool has_smaller_stream = false;
  // Why a stream or consumer is not complete, streams first: "stream APP > ORDERS no longer exists".
  std::vector<std::string> differences = {};
  bool is_verified = false;  // the run succeeded and included the `verify` step
};

// Compares the run's initial JetStream state with its final state, `end`. Returns nullopt if the
// run started without JetStream. No I/O.
std::optional<DataVerdict> compare_jetstream_data(const run::RunState& state,
                                                  const cluster::JetStreamBaseline& end);

}  // namespace output
