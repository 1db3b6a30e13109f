// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/replica_comparison.h"
#include "findings/finding.h"

#include <functional>
#include <map>
#include <string>

// Runs the replica comparison (replica_comparison.h) on all streams and reports the damaged ones.
namespace cluster {

// The streams whose replicas differ or could not be compared, keyed as in RaftGroups.
struct Comparison {
  std::map<std::string, Damage> damages = {};
  std::map<std::string, ReplicaComparison> unknown = {};
};

// Compares the replicas of every stream in the cluster snapshot `now`. No I/O.
Comparison compare_streams(const Snapshot& now, const ComparisonContext& run = {});

// Suggests the node from which to repair the stream: one whose replica is not missing any messages,
// preferably the leader. If every replica is missing messages, it still returns a node, again
// preferring the leader.
std::string likely_good(const RaftGroupView& stream, const Damage& damage);

// Reports a `stream-damaged` risk for each stream whose replicas differ, and `stream-not-compared`
// notes for streams whose replicas could not be compared.
findings::Findings to_findings(const Comparison& comparison);

extern const findings::Kind kStreamNotCompared;

// Builds a warning that repairing a stream from the replica on node `kept` would drop `count`
// messages. The finding is identified by the stream and the count, as in "APP/ORDERS/130". `which`
// optionally describes the messages.
findings::Finding dropped_messages(const std::string& path,
                                   const std::string& kept,
                                   std::uint64_t count,
                                   const std::string& which = {});

// Returns whether the operator has accepted dropping at least `count` messages from the stream.
bool accepts_dropping(const findings::Acceptances& accepted,
                      const std::string& path,
                      std::uint64_t count);

}  // namespace cluster
