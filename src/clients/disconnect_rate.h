// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/units.h"
#include "nats/monitoring.h"

#include <deque>

// Controls how fast natsctl disconnects clients in a large cluster. No I/O.
//
// Two things can go wrong when thousands of clients move, and each has its own limit:
// - The servers cannot authenticate them fast enough, so that they time out and give up.
//   DisconnectRate slows down on a backlog and speeds up otherwise, like TCP's congestion control.
// - They do not reconnect at all. ReconnectWindow stops the disconnects while clients are overdue.
namespace clients {

// The time between two decisions.
inline constexpr base::nanoseconds kRateInterval = std::chrono::milliseconds(500);

// Returns whether clients are queuing up for authentication, judging by a server's newest connections.
bool has_authentication_backlog(const nats::Connz& newest);

class DisconnectRate {
 public:
  // Per second. A bcrypt check takes up to 0.25 s of CPU time.
  static constexpr double kSafeRate = 4;

  // Both are in clients per second.
  DisconnectRate(double initial, double max) : rate_(initial), max_(max) {}

  // Returns how many clients to disconnect in the next interval. That is none during a backlog,
  // and each backlog halves the rate.
  int next(bool has_backlog);

 private:
  double rate_;
  double max_;
  bool had_backlog_ = false;
};

// Tracks a batch by the number of connections in the cluster, without identifying any client.
class ReconnectWindow {
 public:
  // `connections` is the total before the first disconnect.
  explicit ReconnectWindow(std::int64_t connections);

  // Returns the smallest batch whose effect on that total stands out from the normal churn.
  static int min_batch_size(std::int64_t connections);

  // Call once per interval, with its disconnects and the total at its end.
  void update(int disconnected, std::int64_t connections);

  int disconnected() const { return disconnected_; }

  int offline() const { return offline_; }

  // Returns whether more clients may be disconnected, because those from more than five seconds ago
  // have reconnected. Like has_settled(), it does not wait for the slowest tenth.
  bool is_open() const;
  bool has_settled() const;

  // Returns whether clients are overdue, and no more have reconnected for five seconds.
  bool is_stalled() const;

 private:
  int tolerance() const;

  std::int64_t before_;
  int disconnected_ = 0;
  int offline_ = 0;
  int most_reconnected_ = 0;
  int idle_intervals_ = 0;
  std::deque<int> recent_;  // disconnects per interval, oldest first
};

}  // namespace clients
