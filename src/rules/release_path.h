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
// A mixed-version cluster is first upgraded to its newest running version (invariant I15). With clustered
// JetStream, it is then upgraded to the latest patch release of each minor version, from the
// current one up to but excluding the target's. These are the upgrades verified in
// docs/reference/compatibility.md, so each hop is included even if there is no known problem with
// skipping it.
namespace rules {

// The intermediate versions of an upgrade, oldest first. Empty for a direct upgrade.
using Hops = std::vector<nats::Version>;

bool has_clustered_jetstream(const Facts& facts);

// Returns whether `release` has a known bug that affects this cluster.
bool is_exposed(const Rules& rules, const Facts& facts, const nats::Version& release);

// Chooses an upgrade's intermediate versions from `available`. Releases that `rules` lists as
// defective are never chosen. A release with a bug that affects this cluster is chosen only if
// there is no alternative within the same minor version.
Hops hops_among(const Rules& rules,
                const Facts& facts,
                const std::vector<nats::Version>& available);

// Returns the recommended intermediate versions for an upgrade, chosen from the latest known patch
// release of each minor version.
Hops recommended_hops(const Rules& rules, const Facts& facts);

// Returns how long a JetStream cluster must stay on the intermediate version `hop`, after upgrading
// from `previous`, before it can be upgraded again.
//
// A stream's Raft log may still contain writes that an old leader replicated and then rejected. A
// server two minor versions newer would store them when replaying the log. Waiting prevents this,
// because a server compacts its logs within three minutes of startup. Compaction at shutdown is not
// reliable.
// Source: nats-server server/jetstream_cluster.go, monitorStream; seen in an upgrade from 2.10.18 to 2.12.15.
std::chrono::seconds time_to_settle(const std::string& previous, const std::string& hop);

// Returns a copy of `facts` that describes one step of a multi-version upgrade: every server runs
// version `running` and is about to be upgraded to `target`.
Facts facts_of_hop(Facts facts, const std::string& running, const std::string& target);

// Evaluates the compatibility rules for an upgrade with evaluate_rules(), and inserts the
// recommended upgrade path into the remedies of the resulting findings.
findings::Findings evaluate_upgrade(const Rules& rules, const Facts& facts);

}  // namespace rules
