// SPDX-License-Identifier: Apache-2.0
#include "clients/pacing.h"

#include <algorithm>
#include <utility>

namespace clients {

namespace {

constexpr double kMaxCpu = 0.8;  // CPU utilization above which clients delay each other
// One of ten clients may be missing, and at least one, for reasons of its own.
constexpr int kMissingDivisor = 10;
constexpr int kFirstBatchDivisor = 10;

}  // namespace

bool Backpressure::is_high() const {
  const bool none_accepted = sent > 0 && accepted <= 0;
  const bool are_many_missing = sent - accepted > std::max(1, sent / kMissingDivisor);
  return slow_consumers || has_slow_logins || max_cpu > kMaxCpu || none_accepted ||
         are_many_missing;
}

Backpressure measure_backpressure(const std::string& node,
                                  const cluster::Snapshot& before,
                                  const cluster::Snapshot& now) {
  Backpressure backpressure;
  for (const auto& [name, sample] : now.nodes) {
    if (name == node || !sample.varz) continue;
    const auto& varz = *sample.varz;
    backpressure.max_cpu = std::max(backpressure.max_cpu, varz.cpu / 100 / std::max(varz.cores, 1));
    const auto* earlier = before.find(name);
    const auto slow = earlier && earlier->varz ? earlier->varz->slow_consumers.value_or(0) : 0;
    if (varz.slow_consumers.value_or(0) > slow) backpressure.slow_consumers = true;
  }
  return backpressure;
}

Departures::Departures(const std::vector<nats::ConnInfo>& notified) {
  for (const auto& client : notified)
    subscriptions_[client.cid] = client.subscriptions;
}

bool Departures::update(const std::vector<nats::ConnInfo>& connected) {
  auto departed = std::exchange(subscriptions_, {});
  bool is_draining = false;
  for (const auto& client : connected) {
    auto notified = departed.extract(client.cid);
    if (!notified) continue;
    // Libraries keep the inbox for responses until the end of a drain.
    if (client.subscriptions <= 1 && client.subscriptions < notified.mapped()) is_draining = true;
    subscriptions_.insert(std::move(notified));
  }
  return is_draining || !departed.empty();
}

int first_batch(int clients) {
  return std::max(1, clients / kFirstBatchDivisor);
}

int next_batch(int last, const Backpressure& backpressure) {
  return std::max(1, backpressure.is_high() ? last / 2 : last * 2);
}

}  // namespace clients
