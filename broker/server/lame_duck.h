// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/units.h"
#include "broker/dispatch/connection_handle.h"
#include "broker/dispatch/worker.h"

#include <functional>
#include <memory>
#include <random>
#include <vector>

namespace broker {

// Pace of closing clients: `batch` at a time, then a random delay between `step` / 2 and `step`.
struct LameDuckPace {
  base::nanoseconds step{0};
  std::size_t batch = 1;

  bool operator==(const LameDuckPace&) const = default;
};

// Computes a pace that spreads client disconnects over `window`. The delay between batches is
// capped at one second, so that closing a few clients does not take the whole window. Source:
// nats-server server/server.go (lameDuckMode)
LameDuckPace lame_duck_pace(base::nanoseconds window, std::size_t clients);

// Closes all clients in lame duck mode: waits for the grace period, then closes them one by one in
// random order. Sends no error to clients, since INFO has notified them before.
//
// Loop thread only.
class LameDuck {
 public:
  struct Plan {
    base::nanoseconds grace;
    base::nanoseconds window;  // duration without the grace period
  };

  // `closing` is called after the grace period, `done` after the last client was closed.
  LameDuck(EventLoop& loop, Workers& workers, Plan plan, Task closing, Task done);

 private:
  void begin();
  void close_batch();

  Workers& workers_;
  const Plan plan_;
  const Task closing_;
  const Task done_;
  Timer timer_;
  LameDuckPace pace_;
  std::vector<std::shared_ptr<ConnectionHandle>> remaining_clients_;
  std::mt19937_64 random_;
};

}  // namespace broker
