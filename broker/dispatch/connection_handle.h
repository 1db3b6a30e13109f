// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "broker/accounts/permissions.h"
#include "broker/dispatch/reply_route_cache.h"
#include "broker/net/chunk.h"
#include "broker/subjects/match.h"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

namespace broker {

class Endpoint;

// Reply permissions of a client with allow_responses: the reply subjects of received requests to
// which it may publish. Thread-safe.
class ResponsePermissions {
 public:
  explicit ResponsePermissions(ResponseRules rules) : rules_(rules) {}

  // Replaces the rules and revokes all granted reply subjects. If `rules` is nullopt, no replies
  // are allowed.
  void set_rules(const std::optional<ResponseRules>& rules);

  void grant(std::string_view reply, base::Time now);
  // Counts one response on `reply`. Returns false if the client may not publish to that subject.
  bool use(std::string_view reply, base::Time now);

 private:
  // Expired permits are removed once there are this many. Source: nats-server server/client.go
  // (replyPermLimit)
  static constexpr std::size_t kPermitCleanupThreshold = 4096;

  struct Permit {
    std::int64_t used = 0;
    base::Time since;
  };

  bool is_expired(const Permit& permit, base::Time now) const;
  void remove_expired(base::Time now);

  std::mutex mutex_;
  std::optional<ResponseRules> rules_;               // guarded by mutex_; empty: no permits
  std::unordered_map<std::string, Permit> permits_;  // guarded by mutex_
  std::size_t cleanup_size_ =
      kPermitCleanupThreshold;  // guarded by mutex_; size that triggers the next cleanup
};

// Properties of a leaf connection, set when it is bound to its account. Immutable.
struct LeafPeerInfo {
  bool hub = false;                                // the peer is the hub, not a leaf node
  std::string cluster = {};                        // cluster of the peer; empty: none
  std::shared_ptr<const SubjectSet> allowed = {};  // subjects that may be sent; null: all
};

// The part of a connection that other threads may use: the destination of subscriptions and of
// staged messages. It is reference-counted and may outlive the connection.
//
// Thread safety is documented for each member.
class ConnectionHandle {
 public:
  enum class Kind : std::uint8_t { client, route, leaf, gateway, internal };

  // `log_label` prefixes the connection's log lines; `worker_count` is the number of worker
  // threads.
  ConnectionHandle(Kind handle_kind,
                   unsigned worker_index,
                   std::uint64_t handle_id,
                   std::string log_label,
                   unsigned worker_count)
      : kind(handle_kind),
        worker(worker_index),
        id(handle_id),
        label(std::move(log_label)),
        outbox_slots(worker_count) {}

  // Immutable.
  const Kind kind;
  const unsigned worker;    // index of the worker that owns the connection
  const std::uint64_t id;   // cid, rid, lid or gid; unique within the server
  const std::string label;  // "127.0.0.1:5222 - cid:9"

  // Thread-safe.
  std::atomic<bool> open{true};
  std::atomic<bool> headers{true};          // false: headers are removed
  std::atomic<std::size_t> max_pending{0};  // bytes
  std::atomic<std::size_t> pending{0};      // bytes staged by any worker or waiting for the socket
  std::atomic<std::int64_t> rtt{0};         // gateways only, in nanoseconds; 0: not measured yet
  std::atomic<bool> trace{false};           // log "->> [MSG ...]"
  std::atomic<bool> supports_tracing{false};  // the peer is a server that supports message traces
  // Whether the peer is a route that accepts an origin cluster on leaf node messages.
  std::atomic<bool> supports_origins{false};

  // The reply subjects this connection may publish to, or null if allow_responses has never applied
  // to it. Thread-safe.
  std::atomic<ResponsePermissions*> reply_permits{nullptr};

  // Sets the response permissions. Worker thread only.
  void set_reply_rules(const std::optional<ResponseRules>& rules);

  // Set before the first subscription; null: the connection receives no requests from other
  // clusters.
  std::shared_ptr<ReplyRouteCache> reply_routes = {};

  // Name of the client or server. Set before the first subscription; null: none.
  std::shared_ptr<const std::string> name = {};

  // Set before the first subscription of a leaf connection; null for other connections.
  std::shared_ptr<const LeafPeerInfo> leaf = {};

  // Whether this is a route dedicated to one account, whose protocol lines omit the account name.
  // Set before the first subscription.
  bool is_dedicated = false;

  // One element per worker, accessed by that worker only: the position of this connection in the
  // worker's outbox during the current iteration.
  std::vector<std::uint32_t> outbox_slots;

  // Worker thread only; null once the connection is closed.
  Endpoint* endpoint = nullptr;

  // Returns whether a backlog of `bytes` exceeds max_pending. Always false for connections to other
  // servers, which are limited only by the write deadline. Source: nats-server server/client.go
  // (queueOutbound)
  bool exceeds_pending_limit(std::size_t bytes) const {
    return bytes > max_pending.load(std::memory_order_relaxed) &&
           (kind == Kind::client || kind == Kind::internal);
  }

 private:
  std::unique_ptr<ResponsePermissions> own_permits_;  // owns reply_permits; never replaced
};

}  // namespace broker
