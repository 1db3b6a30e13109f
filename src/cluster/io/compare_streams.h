// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/damage.h"
#include "cluster/io/poller.h"

namespace cluster {

// Polls until the replica comparison is conclusive for every stream, which is immediate for most
// healthy clusters. A single matching poll shows that replicas are equal. A stream counts as
// damaged if its replicas differ in every poll for `patience`, or for five seconds if a replica has
// merely stopped advancing. `is_selected` optionally filters the streams by key.
Comparison compare_streams(Poller& poller,
                           const RunKnowledge& run = {},
                           base::nanoseconds patience = base::milliseconds(1500),
                           const std::function<bool(const std::string&)>& is_selected = {});

}  // namespace cluster
