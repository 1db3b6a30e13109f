// SPDX-License-Identifier: Apache-2.0
#include "cluster/freshness.h"

#include "cluster/sample_history.h"

#include <algorithm>
#include <utility>

namespace cluster {

Freshness Freshness::health(std::string node) {
  return {.max_jetstream_age = SampleHistory::kHistoryWindow, .node = std::move(node)};
}

Freshness Freshness::paced(const Snapshot& latest) {
  base::nanoseconds interval{};
  for (const auto& [node, sample] : latest.nodes)
    interval = std::max(interval, sample.jetstream_interval);
  return {.max_jetstream_age = interval / SampleHistory::kBackgroundSlowdown};
}

base::Time jetstream_time(const Snapshot& snapshot) {
  auto oldest = base::Time::max();
  for (const auto& [node, sample] : snapshot.nodes) {
    if (sample.jetstream) oldest = std::min(oldest, sample.jetstream->requested);
  }
  return oldest;
}

}  // namespace cluster
