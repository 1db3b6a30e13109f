// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/damage.h"
#include "cluster/io/poller.h"

namespace cluster {

// Compares the replicas of every stream, polling until the result is conclusive. Most healthy
// clusters need no waiting. Replicas count as equal as soon as they match in one poll. A stream
// counts as damaged if its replicas still differ when `timeout` expires, or after
// five seconds if a replica has merely stopped advancing. `is_selected` optionally filters the
// streams by key.
Comparison compare_streams(Poller& poller,
                           const ComparisonContext& run = {},
                           base::nanoseconds timeout = base::milliseconds(1500),
                           const std::function<bool(const std::string&)>& is_selected = {});

}  // namespace cluster
