// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/dispatch/worker.h"
#include "broker/protocol/writer.h"
#include "broker/subjects/subscription.h"

#include <memory>
#include <string_view>

// Writes messages to connections: directly to those of this worker, through the outbox to those of
// other workers. Each message is counted, except requests to the server itself, and traced if
// enabled. The functions return false if the connection is closed or exceeds its pending limit.
//
// Worker thread only.
namespace broker {

void trace_delivery(const ConnectionHandle& to, std::string_view outgoing);

// Returns an output buffer with room for `bytes`: the connection's own buffer if this worker owns
// `to`, otherwise a buffer in the worker's outbox.
inline Chunk* output_buffer_for(Worker& worker,
                                const std::shared_ptr<ConnectionHandle>& to,
                                std::size_t bytes) {
  if (to->worker != worker.index()) return worker.outbox().stage(to, bytes);
  return to->endpoint != nullptr ? &to->endpoint->output_buffer(bytes) : nullptr;
}

// Calls `write(char*)` to serialize a message into the connection's output buffer, and updates the
// traffic counters. `bytes` is the size of the headers plus payload.
template <class Writer>
bool append(Worker& worker,
            const std::shared_ptr<ConnectionHandle>& to,
            std::size_t max_size,
            std::size_t bytes,
            Writer&& write) {
  Chunk* chunk = output_buffer_for(worker, to, max_size);
  if (chunk == nullptr) return false;
  char* const begin = chunk->reserve(max_size);
  const auto size = static_cast<std::size_t>(write(begin) - begin);
  chunk->advance(size);
  if (to->worker != worker.index()) {
    chunk->count_message(bytes);
  } else if (to->endpoint != nullptr && to->kind != ConnectionHandle::Kind::internal) {
    to->endpoint->traffic().count_out(1, bytes);
    worker.counters().total.count_out(1, bytes);
  }
  if (to->trace) trace_delivery(*to, {begin, size});
  return true;
}

inline bool write_to_client(Worker& worker,
                            const Subscription& subscription,
                            const OutgoingMessage& message) {
  const bool strip =
      message.header_bytes > 0 && !subscription.to->headers.load(std::memory_order_relaxed);
  const std::size_t bytes = message.body.size() - (strip ? message.header_bytes : 0);
  return append(worker,
                subscription.to,
                max_message_size(message, subscription.sid.size()),
                bytes,
                [&](char* to) {
                  return strip ? write_stripped_msg(to, message, subscription.sid)
                               : write_msg(to, message, subscription.sid);
                });
}

// Writes RMSG, or HMSG with headers. Headers are removed if the route does not support them.
inline bool write_to_route(Worker& worker,
                           const std::shared_ptr<ConnectionHandle>& to,
                           const OutgoingMessage& message,
                           std::string_view account,
                           std::string_view queues) {
  if (to->is_dedicated) account = {};
  OutgoingMessage outgoing = message;
  if (outgoing.header_bytes > 0 && !to->headers.load(std::memory_order_relaxed)) {
    outgoing.drop_headers();
  }
  const std::size_t names = account.size() + queues.size();
  return append(
      worker, to, max_message_size(outgoing, names), outgoing.body.size(), [&](char* out) {
        return write_rmsg(out, outgoing, account, queues);
      });
}

// Routing fields of a message to another server.
struct RoutingFields {
  std::string_view account = {};  // for routes and gateways; leaf connections have a single account
  std::string_view queues = {};   // groups that the peer must serve, separated by single spaces
  std::string_view origin = {};   // for routes: the cluster of the leaf nodes that sent the message
};

// Writes to a route or gateway (RMSG, HMSG, or LMSG with an origin) or to a leaf connection (LMSG,
// HMSG). Headers are removed if the peer does not support them.
bool write_to_server(Worker& worker,
                     const std::shared_ptr<ConnectionHandle>& to,
                     const OutgoingMessage& message,
                     const RoutingFields& routing);

}  // namespace broker
