// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/poller.h"
#include "cluster/raft_groups.h"
#include "findings/finding.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string>

// Finds the replicas of a stream that lack messages, by monitoring alone and also under load. Raft does
// not notice them: a replica that has lost a block of its store counts as current, and can be elected.
//
// Replicas apply the same log, and the number of removed sequences (last_seq - messages) only grows. So
// a replica lacks messages if it has removed more of them than another one that is at least as far in
// the log. The last two samples of each server must agree on that. What servers remove by their own
// clock, or after an acknowledgment, is no evidence: each does that at a time of its own.
// A replica that begins after its leader's last sequence is compared by its number of messages.
//
// Equal counts do not prove equal content. actions/repair_streams.h and verify-content read it.
// Source: nats-server issue 7549; observed on 2.10.27, 2.12.15 and 2.15.1.
namespace cluster {

struct Damage {
  // By node: how many messages of another replica it lacks. Under load, that is a lower bound.
  std::map<std::string, std::uint64_t> lacking;
  // The nodes whose replica lacks none. If these are a minority, they may have too many messages.
  std::vector<std::string> fullest;
  // The nodes whose replica ends early. As the leader, it would assign sequences a second time.
  std::set<std::string> truncated = {};
  // Replicas have the same message at different sequences, which never passes.
  bool is_shifted = false;

  bool is_majority_full() const { return fullest.size() > lacking.size(); }

  std::string describe() const;  // "Its replica on n3 lacks 130 messages."
};

using Damages = std::map<std::string, Damage>;  // by the key of the stream in RaftGroups

// Returns whether `other` has the last message of `one` at a higher sequence. Replicas share the times of
// their messages, so `other` has then stored a message that `one` has rejected.
bool is_shifted(const GroupReplica& one, const GroupReplica& other);

// Compares the replicas of a stream of `now`. The result may pass within moments, for example if a purge
// has reached only one of them. Pure.
std::optional<Damage> find_damage(const Snapshot& now, const RaftGroupView& stream);
Damages find_damages(const Snapshot& now);

// Returns the damage that every poll shows for 1.5 s. Blocks only while there is any.
Damages find_lasting_damages(Poller& poller);

// Returns a node whose replica lacks nothing, if there is one. Prefers the leader.
std::string likely_good(const RaftGroupView& stream, const Damage& damage);

// Returns the risks `stream-damaged`.
findings::Findings to_findings(const Damages& damages);

}  // namespace cluster
