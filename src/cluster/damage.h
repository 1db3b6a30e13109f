// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/judge.h"
#include "cluster/poller.h"
#include "findings/finding.h"

#include <functional>
#include <map>
#include <string>

// Asks the judge (judge.h) until its answer is one that lasts.
namespace cluster {

// What is not known to be equal, by the key of the stream in RaftGroups.
struct Comparison {
  std::map<std::string, Damage> damages = {};
  std::map<std::string, Judgment> unknown = {};
};

// Judges the streams of one snapshot. Pure.
Comparison compare_streams(const Snapshot& now, const RunKnowledge& run = {});

// Polls until each stream is decided, and so returns at once for most healthy clusters. A stream is equal
// if one poll shows that. It is damaged if every poll shows that for `patience`, and for five seconds if
// a replica has only stopped. `is_meant` selects streams by their key; empty: all.
Comparison compare_streams(Poller& poller,
                           const RunKnowledge& run = {},
                           base::nanoseconds patience = base::milliseconds(1500),
                           const std::function<bool(const std::string&)>& is_meant = {});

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
