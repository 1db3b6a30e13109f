// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"

#include <string>

namespace cluster {

// How recent the result of Poller::fetch() must be. Every endpoint except /jsz is always requested
// anew. By default /jsz is too, but it lists every stream and consumer, so a caller that polls in a
// loop or ignores JetStream should accept an older response.
struct Freshness {
  // Accepts a /jsz response that was requested less than this long before the call.
  base::nanoseconds max_jetstream_age{};
  std::string node = {};  // the only node to poll; empty for all nodes

  // For decisions that do not depend on /jsz.
  static Freshness health(std::string node = {});

  // For a loop that waits for JetStream: the highest rate that these servers can sustain, such as
  // every 1.5 s with 1,000 consumers.
  static Freshness paced(const Snapshot& latest);
};

// Returns when the oldest /jsz response in the snapshot was requested, or Time::max() if there is
// none.
base::Time jetstream_time(const Snapshot& snapshot);

}  // namespace cluster
