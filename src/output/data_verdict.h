// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/run_state.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace output {

// Compares JetStream at the end of a run with its start. All outputs take their words about data from
// here. Counts refer to what existed at the start, and omit the consumers that expire. Pure.
struct DataVerdict {
  std::size_t streams = 0;
  std::size_t remaining_streams = 0;
  // The same stream, without an accepted risk to its content, and limits and acknowledgments explain
  // all that it has removed.
  std::size_t complete_streams = 0;
  std::size_t consumers = 0;
  std::size_t remaining_consumers = 0;
  std::uint64_t messages_before = 0;
  std::uint64_t messages_after = 0;
  bool has_smaller_stream = false;
  // Why a stream or consumer is not complete, streams first: "stream APP > ORDERS no longer exists".
  std::vector<std::string> differences = {};
  bool is_verified = false;  // the run has succeeded with the step `verify`
};

// `end` is the baseline in the ending of the run. Returns nothing if the run began without JetStream.
std::optional<DataVerdict> judge_data(const run::RunState& state,
                                      const cluster::JetStreamBaseline& end);

}  // namespace output
