// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/dispatch/connection_handle.h"
#include "broker/net/chunk.h"
#include "broker/net/event_loop.h"

#include <cstddef>
#include <memory>
#include <vector>

// Buffers one worker's messages for connections owned by other workers until the end of the event
// loop iteration. The worker's own connections are written to directly, so that a PONG follows all
// earlier deliveries.
//
// Each receiving worker gets one batch per iteration and so is woken at most once. Messages from
// one publisher to one destination stay in order.
//
// Buffered bytes count toward the destination's max_pending. Beyond that limit, nothing more is
// buffered and the destination is closed as a slow consumer. Worker thread only.
namespace broker {

class Worker;

// One destination's part of a batch.
struct Delivery {
  std::shared_ptr<ConnectionHandle> to = {};
  Chunk chunk = {};
  bool on_pending_limit = false;  // max_pending was exceeded: close as a slow consumer
};

class Outbox : private DeferredTask {
 public:
  Outbox(Worker& worker, unsigned workers) : worker_(worker), batches_(workers) {}

  // Returns a buffer with room for `bytes` of output for `to`, a connection owned by another
  // worker. Returns null if the connection is over its pending limit. The buffer is valid until the
  // next call.
  Chunk* stage(const std::shared_ptr<ConnectionHandle>& to, std::size_t bytes);

  // Posts all staged deliveries. Called at the end of the iteration, and before any earlier write
  // to a socket.
  void flush();

  // Called when a destination's backlog is large enough that the producer should be stalled.
  void report_congestion() { congested_ = true; }

  // Returns whether report_congestion() was called since the last call.
  bool take_congestion() { return std::exchange(congested_, false); }

 private:
  void on_iteration_end() override { flush(); }

  Worker& worker_;
  std::vector<std::vector<Delivery>> batches_;  // by worker
  bool congested_ = false;
};

}  // namespace broker
