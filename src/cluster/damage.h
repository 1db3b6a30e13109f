// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/judge.h"
#include "findings/finding.h"

#include <functional>
#include <map>
#include <string>

// Applies the judge (judge.h) to all streams, and reports the damage.
namespace cluster {

// What is not known to be equal, by the key of the stream in RaftGroups.
struct Comparison {
  std::map<std::string, Damage> damages = {};
  std::map<std::string, Judgment> unknown = {};
};

// Judges the streams of one snapshot. Pure.
Comparison compare_streams(const Snapshot& now, const RunKnowledge& run = {});

// Returns a node whose replica lacks nothing, if there is one. Prefers the leader.
std::string likely_good(const RaftGroupView& stream, const Damage& damage);

// Returns the risks `stream-damaged`, and the notes `stream-not-compared`.
findings::Findings to_findings(const Comparison& comparison);

extern const findings::Kind kStreamNotCompared;

// Returns the risk that a repair from the replica on `kept` drops messages. Its subject ends with their
// number, as in "APP/ORDERS/130". `which` may describe them.
findings::Finding dropped_messages(const std::string& path,
                                   const std::string& kept,
                                   std::uint64_t count,
                                   const std::string& which = {});

// Returns whether that risk is accepted with its number, or with a higher one.
bool accepts_dropping(const findings::Acceptances& accepted,
                      const std::string& path,
                      std::uint64_t count);

}  // namespace cluster
