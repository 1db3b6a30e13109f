// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "base/json.h"

#include <map>
#include <mutex>
#include <optional>
#include <string>

namespace controller {

// The requests to evict one Pod, from the first one until the Pod is gone or the evictor gives up.
struct Eviction {
  base::WallTime first;
  base::WallTime last;
  base::WallTime expires;  // unless it is requested again; the Pod is kept prepared until then
  bool is_drain = false;   // its node is cordoned or tainted, which a forged request cannot cause

  bool operator==(const Eviction&) const = default;
};

// The evictions of all Pods, by UID. One is admitted unprepared when the time limit has passed since its first request,
// however often that was repeated, so that no drain hangs (I27).
//
// Anybody who reaches the webhook can begin an eviction. So the limit begins anew when the node starts draining, and an
// eviction that has expired grants nothing. An evictor that is slower than the limit gets a longer expiry instead.
//
// Each replica of the controller gets some of the requests. They exchange them in an annotation. Thread-safe.
class Evictions {
 public:
  explicit Evictions(base::nanoseconds limit) : limit_(limit) {}

  // Returns whether the time limit has passed.
  bool request(const std::string& uid, bool is_drain, base::WallTime now);
  void cancel(const std::string& uid, base::WallTime now);

  std::optional<Eviction> pending(const std::string& uid, base::WallTime now) const;

  base::nanoseconds limit() const { return limit_; }

  // Returns whether an eviction has begun since the last call.
  bool take_news();

  // Merges what the other replicas have stored about the Pod. Returns what to store, or null.
  base::Json merge(const std::string& uid, const base::Json& stored);

 private:
  const base::nanoseconds limit_;
  mutable std::mutex mutex_;  // protects all that follows
  std::map<std::string, Eviction> evictions_;
  bool has_news_ = false;
};

}  // namespace controller
