// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nats/version.h"
#include "rules/facts.h"
#include "rules/rule.h"

#include <chrono>
#include <string>
#include <vector>

// Chooses the releases that a cluster runs on its way to the target. Pure.
//
// Servers with different releases first reach the newest of them (I15). With JetStream in a cluster,
// the path then has the last patch release of the running series, and of every series before that of
// the target. These are the pairs that docs/compatibility.md verifies. No hop is left out merely
// because no rule speaks against that.
namespace rules {

// The releases between the running ones and the target, oldest first. Empty: a direct upgrade.
using Hops = std::vector<nats::Version>;

bool has_clustered_jetstream(const Facts& facts);

// Returns whether the release itself has a defect that this cluster is exposed to.
bool is_exposed(const Rules& rules, const Facts& facts, const nats::Version& release);

// Returns the hops among these releases. Defective ones are never chosen. One whose defect this cluster
// is exposed to is chosen only if its series has no other.
Hops hops_among(const Rules& rules,
                const Facts& facts,
                const std::vector<nats::Version>& available);

// Returns the hops among the last releases that the catalog knows.
Hops recommended_hops(const Rules& rules, const Facts& facts);

// Returns how long clustered JetStream servers must run the release `hop`, which has followed `previous`,
// before the path goes on.
//
// The Raft log of a stream may still have writes that an old leader has replicated and then rejected. A
// release that is two series later would store them when it replays the log. A server compacts its logs
// within three minutes of its start, whereas the compaction at its shutdown can fail.
// Source: nats-server server/jetstream_cluster.go, monitorStream; seen from 2.10.18 to 2.12.15.
std::chrono::seconds time_to_settle(const std::string& previous, const std::string& hop);

// Returns the facts for an upgrade to `target` after every server has reached `running`.
Facts facts_of_hop(Facts facts, const std::string& running, const std::string& target);

// Returns the findings of evaluate_rules(), with the recommended path in their remedies.
findings::Findings evaluate_upgrade(const Rules& rules, const Facts& facts);

}  // namespace rules
