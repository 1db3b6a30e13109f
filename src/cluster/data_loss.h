// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/raft_groups.h"
#include "findings/finding.h"

#include <cstdint>
#include <optional>

// Tells the messages that a stream removes by itself from the others. Pure.
namespace cluster {

extern const findings::Kind kDataLost;  // subject: RaftGroupView::path(); raised only during a run

// Returns how many messages every replica of the stream has removed since `before` although neither
// its limits nor acknowledgments explain it. A request has deleted them, or they are lost. Counters do
// not show each message, so this is a lower bound. It may include messages that arrived since.
std::uint64_t count_unexplained_removals(const StreamBaseline& before, const RaftGroupView& stream);

// Returns whether applications may be connected to the servers, directly or through others.
bool has_clients(const Snapshot& snapshot);

// Like make_jetstream_baseline(), and adds what shows the activity of applications. `first` is the
// baseline of the start of the run, and `previous` the last result of this function.
//
// StreamBaseline::removed also counts what natsctl cannot tell from a loss: a rollup may remove any number
// of messages, and a filtered consumer skips those of others. That shows if a stream has shrunk by more than
// its consumers have received. New messages hide it over a long time, so each interval is counted by itself.
JetStreamBaseline make_later_baseline(const Snapshot& snapshot,
                                      const JetStreamBaseline& first,
                                      const std::optional<JetStreamBaseline>& previous = {});

}  // namespace cluster
