// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/damage.h"
#include "cluster/io/poller.h"

namespace cluster {

// Polls until the replica comparison is conclusive for every stream, which is immediate for most
// healthy clusters. Replicas count as equal as soon as they match in one poll. A stream counts as
// damaged if its replicas keep differing until the `patience` timeout expires, or for five seconds
// if a replica has merely stopped advancing. `is_selected` optionally filters the streams by key.
Comparison compare_streams(Poller& poller,
                           const RunKnowledge& run = {},
                           base::nanoseconds patience = base::milliseconds(1500),
                           const std::function<bool(const std::string&)>& is_selected = {});

}  // namespace cluster
