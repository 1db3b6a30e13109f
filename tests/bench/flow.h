// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/bench/frames.h"
#include "tests/bench/numbers.h"
#include "tests/bench/peer.h"

#include <chrono>
#include <cstddef>
#include <vector>

namespace bench {

// Publishers that write message blocks as fast as the server accepts them, and subscribers that
// count the received bytes.
//
// At most `window` bytes are in transit, so that no server closes slow consumers and all servers
// work under the same conditions. Every message must arrive: a run ends when all bytes are
// received, and throws if bytes are missing or surplus.
struct Flow {
  struct Source {
    Peer* peer = nullptr;
    std::vector<Block> blocks = {};
    std::size_t next = 0;     // index of the current block
    std::size_t written = 0;  // bytes written of the current block
    bool started = false;     // the current block is partly written and must be completed
  };

  std::vector<Source> sources = {};
  std::vector<Peer*> sinks = {};
  std::size_t sink_bytes = 0;  // total bytes that all sinks receive per published message
  std::size_t copies = 1;      // number of messages that all sinks receive per published message
  std::size_t window = 4 * 1024 * 1024;

  // Publishes for `time`, then waits for messages in transit. Throughput and CPU time refer to
  // delivered messages, or to published ones if there are no sinks.
  Numbers run(std::chrono::nanoseconds time, const std::vector<pid_t>& servers);
};

}  // namespace bench
