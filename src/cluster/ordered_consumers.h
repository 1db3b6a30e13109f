// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/raft_groups.h"

#include <string>

// Recognizes ordered consumers, which clients replace with a successor whenever they lose them. No I/O.
namespace cluster {

// Returns whether this is a nats.go ordered consumer, which the client recreates as soon as it is
// deleted. nats.js waits for missed heartbeats instead. Source: nats.go 1.54, jetstream/ordered.go.
bool is_recreated_at_once(const RaftGroupView& group);

// Returns the consumer's key in RaftGroups, without the serial number at the end of an ordered
// consumer's name. The key therefore stays the same when the client recreates the consumer.
std::string stable_consumer_key(const RaftGroupView& group);

// Returns whether this is an ordered consumer that its client has replaced with the one named `current`.
bool is_replaced_by(const RaftGroupView& group, const std::string& current);

// Returns whether the client may stop pulling. When nats.js replaces an ordered consumer, it still
// counts the pull request to the old one as pending. It requests only the rest of its 100 messages,
// and never pulls again if that is less than a quarter of them. Seen with nats.js 3.4.
bool may_stop_pulling(const RaftGroupView& group);

}  // namespace cluster
