// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/damage.h"
#include "cluster/io/poller.h"

namespace cluster {

// Polls until each stream is decided, and so returns at once for most healthy clusters. A stream is equal
// if one poll shows that. It is damaged if every poll shows that for `patience`, and for five seconds if
// a replica has only stopped. `is_meant` selects streams by their key; empty: all.
Comparison compare_streams(Poller& poller,
                           const RunKnowledge& run = {},
                           base::nanoseconds patience = base::milliseconds(1500),
                           const std::function<bool(const std::string&)>& is_meant = {});

}  // namespace cluster
