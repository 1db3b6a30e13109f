// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/dispatch/connection_handle.h"
#include "broker/dispatch/counters.h"
#include "broker/net/chunk.h"

#include <memory>

namespace broker {

// The interface through which a worker drives the connections it owns. Implemented by sessions.
// Worker thread only.
class Endpoint {
 public:
  virtual ~Endpoint() = default;

  virtual const std::shared_ptr<ConnectionHandle>& destination() const = 0;

  // Returns an output buffer with room for `bytes`, reusing the last buffer if possible. Output is
  // flushed at the end of the event loop iteration, or discarded if the connection is closed.
  Chunk& output_buffer(std::size_t bytes) {
    if (tail_ != nullptr && tail_->has_room(bytes)) [[likely]]
      return *tail_;
    return allocate_output(bytes);
  }

  virtual Chunk& allocate_output(std::size_t bytes) = 0;

  // Queues output prepared by another worker. The bytes have already been counted as pending.
  virtual void deliver(Chunk chunk) = 0;

  // Traffic received from and sent to this peer.
  Traffic& traffic() { return traffic_; }

  // Called when the pending limit is exceeded, which makes the peer a slow consumer.
  virtual void on_pending_limit() = 0;

  // Called when a subscription reaches its auto-unsubscribe limit and must be removed.
  virtual void on_max_delivered(const SubscriptionPtr& subscription) = 0;

  // Closes without notifying the peer, since the server is shutting down.
  virtual void shut_down() = 0;

 protected:
  Chunk* tail_ = nullptr;  // current output buffer; if null, call allocate_output()
  Traffic traffic_ = {};
};

}  // namespace broker
