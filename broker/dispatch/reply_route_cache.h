// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"

#include <atomic>
#include <deque>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>

namespace broker {

// Per-client cache that maps the reply subject of a request from another cluster to its
// "_GR_."-prefixed form (see routed_reply_table.h). Entries expire after a few seconds, by which
// time the remote cluster's interest has arrived. Source: nats-server server/gateway.go
// (trackGWReply)
//
// Thread-safe. No lock is taken while the cache is empty.
class ReplyRouteCache {
 public:
  void remember(std::string_view reply, std::string_view routed, base::Time now);

  // Returns the "_GR_."-prefixed form of the reply subject, if cached.
  std::optional<std::string> find(std::string_view subject, base::Time now);

 private:
  struct Route {
    std::string routed;
    base::Time until;
  };

  struct Expiry {
    base::Time at;
    std::string reply;
  };

  void remove_expired(base::Time now);

  std::atomic<bool> has_routes_{false};
  std::mutex mutex_;
  std::unordered_map<std::string, Route> routes_;  // by reply; guarded by mutex_
  std::deque<Expiry> expiries_;                    // in order of expiry; guarded by mutex_
};

}  // namespace broker
