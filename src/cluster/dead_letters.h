// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/raft_groups.h"
#include "findings/finding.h"

#include <cstdint>
#include <vector>

// Detects dead letters: messages that a work queue or interest stream retains after they have
// reached a consumer's max_deliver limit. No I/O.
namespace cluster {

extern const findings::Kind kDeadLetters;  // subject: RaftGroupView::path()

bool has_filter(const nats::ConsumerDetail& consumer);

// Returns the stream's consumers as reported by their leaders, since only leaders count pending
// messages.
std::vector<const nats::ConsumerDetail*> consumer_states(const RaftGroups& groups,
                                                         const RaftGroupView& stream);

// Returns the highest sequence up to which every consumer has finished with its messages, meaning
// that they were acked or will not be redelivered. Returns 0 if there are no consumers.
std::uint64_t common_ack_floor(const std::vector<const nats::ConsumerDetail*>& consumers);

// Returns a lower bound on the number of messages that the stream retains after they reached a
// consumer's max_deliver limit (dead letters). `previous` holds the Raft groups from the previous
// poll.
std::uint64_t count_dead_letters(const RaftGroupView& stream,
                                 const RaftGroups& groups,
                                 const RaftGroups& previous);

}  // namespace cluster
