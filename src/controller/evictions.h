// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "base/json.h"

#include <map>
#include <mutex>
#include <optional>
#include <string>

namespace controller {

// A pending Pod eviction. It lasts from the first request until the Pod is deleted or the client
// stops retrying.
struct Eviction {
  base::WallTime first;
  base::WallTime last;
  base::WallTime expires;  // the Pod stays drained until this time; retries extend it
  bool is_drain = false;   // the API server reports the Pod's node as cordoned or tainted
};

// Tracks pending evictions by Pod UID. Once the time limit has elapsed since the first request, the
// eviction is allowed even if the Pod is not safe to evict, unless it would erase messages (eviction_loss.h).
//
// Anyone who can reach the webhook can send a request. To keep forged requests from running down
// the timer in advance, the timer is reset when the node starts draining or the client stops
// retrying. Clients that retry infrequently are given longer before they count as having stopped.
//
// Each controller replica receives only some of the requests, so the replicas share them through an
// annotation. Thread-safe.
class Evictions {
 public:
  explicit Evictions(base::nanoseconds limit) : limit_(limit) {}

  // Records a request to evict the Pod with this UID. Returns true if the time limit has elapsed
  // since the first request, in which case the eviction must be allowed.
  bool request(const std::string& uid, bool is_drain, base::WallTime now);
  void cancel(const std::string& uid, base::WallTime now);

  std::optional<Eviction> pending(const std::string& uid, base::WallTime now) const;

  base::nanoseconds limit() const { return limit_; }

  // Returns whether a new eviction has started since the last call.
  bool take_new_eviction_flag();

  // Merges in the eviction state that other controller replicas stored for the Pod. Returns the
  // merged state to store, or null if there is none.
  base::Json merge(const std::string& uid, const base::Json& stored);

 private:
  const base::nanoseconds limit_;
  mutable std::mutex mutex_;  // guards the members below
  std::map<std::string, Eviction> evictions_;
  bool has_new_eviction_ = false;
};

}  // namespace controller
