// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/raft_groups.h"
#include "findings/finding.h"

#include <cstdint>
#include <optional>
#include <string_view>

// Distinguishes normal message removal (limits and acks) from possible data loss. No I/O.
namespace cluster {

extern const findings::Kind kDataLost;  // subject: RaftGroupView::path(); raised only during a run

// Part of the message of a kDataLost failure if a request that natsctl did not see may be the cause.
inline constexpr std::string_view kCauseUnknown = "natsctl cannot tell why";

// Which removals count as explained. Each value includes the ones above it.
enum class Explanations {
  none,
  certain,  // acks, and the front of a stream that is at one of its limits
  limits,   // whatever the limits on age, size and count can have removed
  usual,    // also TTLs, and rollups that replace one message or the history of one key
  any,      // also rollups of any size
};

// Returns how many messages have disappeared from every replica since `before` without such an
// explanation. The result is a lower bound because it is derived from counters, and may include
// messages published after `before`.
std::uint64_t count_unexplained_removals(const StreamBaseline& before,
                                         const RaftGroupView& stream,
                                         Explanations explanations);

// Returns an upper bound on the messages that the stream has dropped from its front since `before`
// to make room, or because it is a mirror whose origin no longer has them.
std::uint64_t max_evicted(const StreamBaseline& before, const nats::StreamDetail& now);

// Returns whether the stream could hold no older message at `time`, because it is full or its first
// message is about to expire.
bool is_front_at_limit(const nats::StreamDetail& stream, base::WallTime time);

// Returns whether counters account for everything that the stream has removed since `first`, or
// natsctl has compared the stream in each restart of its server (store_check.h).
bool are_removals_compared(const Snapshot& now,
                           const JetStreamBaseline& first,
                           const RaftGroupView& stream);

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
