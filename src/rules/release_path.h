// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nats/version.h"
#include "rules/facts.h"
#include "rules/rule.h"

#include <chrono>
#include <string>
#include <vector>

// Chooses the intermediate versions (hops) of an upgrade. No I/O.
//
// A mixed-version cluster is first brought to its newest running version (I15). With clustered
// JetStream, the path then visits the latest patch of the running series and of every later series
// below the target. These are the version pairs verified in docs/reference/compatibility.md. A hop is never
// skipped just because no rule forbids skipping it.
namespace rules {

// The intermediate versions of an upgrade, oldest first. Empty for a direct upgrade.
using Hops = std::vector<nats::Version>;

bool has_clustered_jetstream(const Facts& facts);

// Returns whether `release` has a known bug that affects this cluster.
bool is_exposed(const Rules& rules, const Facts& facts, const nats::Version& release);

// Chooses the hops from `available`. Versions listed as defective are never chosen. A version with
// a bug that affects this cluster is chosen only if its series offers no alternative.
Hops hops_among(const Rules& rules,
                const Facts& facts,
                const std::vector<nats::Version>& available);

// Chooses the hops from the latest patch of each series in the catalog.
Hops recommended_hops(const Rules& rules, const Facts& facts);

// Returns how long a JetStream cluster must run version `hop`, after upgrading from `previous`,
// before the next hop can start.
//
// A stream's Raft log may still contain writes that an old leader replicated and then rejected. A
// version two series newer would store them on replay. A server compacts its logs within three
// minutes of startup, whereas compaction at shutdown can fail.
// Source: nats-server server/jetstream_cluster.go, monitorStream; seen from 2.10.18 to 2.12.15.
std::chrono::seconds time_to_settle(const std::string& previous, const std::string& hop);

// Returns the facts for an upgrade to `target` after every server has reached `running`.
Facts facts_of_hop(Facts facts, const std::string& running, const std::string& target);

// Returns the findings of evaluate_rules(), with the recommended path in their remedies.
findings::Findings evaluate_upgrade(const Rules& rules, const Facts& facts);

}  // namespace rules
