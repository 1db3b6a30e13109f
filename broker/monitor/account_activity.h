// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "broker/dispatch/counters.h"
#include "broker/dispatch/worker.h"
#include "broker/sessions/session_state.h"

#include <cstdint>
#include <map>
#include <mutex>
#include <string>

namespace broker {

// Traffic of the clients and leaf nodes of one account since the server started, including closed
// connections.
struct AccountActivity {
  Traffic traffic = {};
  std::int64_t slow_consumers = 0;
};

using ActivityByAccount = std::map<std::string, AccountActivity>;

// Activity of closed connections. Thread-safe.
class ClosedConnectionActivity {
 public:
  void add(const SessionState& closed);

  ActivityByAccount all() const {
    const std::lock_guard lock(mutex_);
    return accounts_;
  }

 private:
  mutable std::mutex mutex_;
  ActivityByAccount accounts_;  // guarded by mutex_
};

// Returns per-account traffic, summed over open and closed connections. Blocks, so do not call it
// on a worker thread.
base::Result<ActivityByAccount> activity_by_account(
    Workers& workers, const ClosedConnectionActivity& closed_activity);

}  // namespace broker
