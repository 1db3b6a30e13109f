// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"

#include <string>

namespace output {

// Summarizes JetStream in one line: the meta leader, stream and consumer counts, leaders per
// server, and any leaderless groups. Returns an empty string if no server has JetStream enabled.
//   "JetStream: meta leader b (3 peers); 9 streams, 2 consumers; leaders: a 4, b 5, c 2"
std::string jetstream_line(const cluster::Snapshot& snapshot);

}  // namespace output
