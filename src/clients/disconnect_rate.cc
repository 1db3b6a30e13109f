// SPDX-License-Identifier: Apache-2.0
#include "clients/disconnect_rate.h"

#include "clients/pacing.h"

#include <algorithm>
#include <cmath>
#include <numeric>
#include <utility>

namespace clients {

namespace {

// Client libraries retry after 2 s, plus jitter.
constexpr int kReconnectIntervals = std::chrono::seconds(5) / kRateInterval;

// Returns the expected short-term variation in the connection count due to normal client churn.
int expected_churn(std::int64_t connections) {
  return static_cast<int>(std::max<std::int64_t>(1, connections / 2000));
}

}  // namespace

bool has_authentication_backlog(const nats::Connz& newest) {
  // The default auth timeout is 2 s, so an older connection is idle rather than waiting.
  constexpr auto kSlow = std::chrono::milliseconds(250);
  constexpr auto kTimedOut = std::chrono::seconds(3);
  int recent = 0;
  int waiting = 0;
  for (const auto& client : newest.connections) {
    const auto age = newest.now - client.start;
    if (age < kSlow || age > kTimedOut) continue;
    ++recent;
    if (!is_auth_observable(client) && client.in_msgs == 0) ++waiting;
  }
  // Tolerate a few waiting clients, which may just be on a slow network.
  return waiting > std::max(1, recent / 10);
}

int DisconnectRate::next(bool has_backlog) {
  // A backlog shows up to three seconds after its cause, so faster growth would overshoot.
  constexpr double kGrowth = 1.05;
  const bool is_new_backlog = !std::exchange(had_backlog_, has_backlog) && has_backlog;
  if (is_new_backlog) rate_ = std::max(kSafeRate / 2, rate_ / 2);
  if (has_backlog) return 0;

  const auto rate = std::exchange(rate_, std::min(max_, rate_ * kGrowth));
  return static_cast<int>(std::lround(rate * std::chrono::duration<double>(kRateInterval).count()));
}

ReconnectWindow::ReconnectWindow(std::int64_t connections) : before_(connections) {}

int ReconnectWindow::min_batch_size(std::int64_t connections) {
  return 4 * expected_churn(connections);
}

void ReconnectWindow::update(int disconnected, std::int64_t connections) {
  disconnected_ += disconnected;
  offline_ = static_cast<int>(std::clamp<std::int64_t>(before_ - connections, 0, disconnected_));
  recent_.push_back(disconnected);
  if (std::ssize(recent_) > kReconnectIntervals) recent_.pop_front();

  const int reconnected = disconnected_ - offline_;
  idle_intervals_ = disconnected > 0 || reconnected > most_reconnected_ ? 0 : idle_intervals_ + 1;
  most_reconnected_ = std::max(most_reconnected_, reconnected);
}

int ReconnectWindow::tolerance() const {
  return std::max(disconnected_ / 10, expected_churn(before_));
}

bool ReconnectWindow::is_open() const {
  return offline_ <= std::accumulate(recent_.begin(), recent_.end(), tolerance());
}

bool ReconnectWindow::has_settled() const {
  return offline_ <= tolerance();
}

bool ReconnectWindow::is_stalled() const {
  return !has_settled() && idle_intervals_ >= kReconnectIntervals;
}

}  // namespace clients
