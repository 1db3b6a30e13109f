// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/raft_groups.h"
#include "findings/finding.h"

#include <cstdint>
#include <optional>

// Distinguishes normal message removal (limits and acks) from possible data loss. No I/O.
namespace cluster {

extern const findings::Kind kDataLost;  // subject: RaftGroupView::path(); raised only during a run

// Returns how many messages have disappeared from every replica since `before` that neither stream
// limits nor acks account for. These messages were either deleted through the API or lost. The
// result is a lower bound because it is derived from counters, and may include messages published
// after `before`.
std::uint64_t count_unexplained_removals(const StreamBaseline& before, const RaftGroupView& stream);

// Returns whether applications may be connected, either directly or through leaf nodes or gateways.
bool has_clients(const Snapshot& snapshot);

// Captures the JetStream state partway through a run. In addition to what make_jetstream_baseline()
// records, the result shows whether applications are active. `first` is the baseline from the start
// of the run, and `previous` is the last result of this function.
//
// StreamBaseline::removed includes legitimate removals that natsctl cannot distinguish from data
// loss: a rollup may remove any number of messages, and a filtered consumer skips messages meant
// for other consumers. Such removals are detected when a stream shrinks by more than its consumers
// received. New messages would mask this over a long period, so the removals are counted separately
// for each interval between calls.
JetStreamBaseline make_later_baseline(const Snapshot& snapshot,
                                      const JetStreamBaseline& first,
                                      const std::optional<JetStreamBaseline>& previous = {});

}  // namespace cluster
