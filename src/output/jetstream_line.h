// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"

#include <string>

namespace output {

// Summarizes JetStream in one line: leader of the meta group, number of streams and consumers,
// their leaders, and those without a leader. Empty if no server has JetStream. Pure.
//   "JetStream: b leads the meta group of 3; 9 streams, 2 consumers; leaders: a 4, b 5, c 2"
std::string jetstream_line(const cluster::Snapshot& snapshot);

}  // namespace output
