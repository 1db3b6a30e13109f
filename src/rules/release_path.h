// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nats/version.h"
#include "rules/facts.h"
#include "rules/rule.h"

#include <optional>
#include <string>
#include <vector>

// Chooses the releases that a cluster runs on its way to the target. Pure.
//
// A hop from one release to the next costs the findings that the rules raise for it. The path with
// the fewest errors wins, then that with the fewest risks, notes and hops. Only the last patch release
// of each series is considered, and the newest running release if the servers differ. That is a
// shortest path in a small acyclic graph, so no rule has to name a release to go through.
namespace rules {

// The releases between the running ones and the target, oldest first. Empty: a direct upgrade.
using Hops = std::vector<nats::Version>;

// Returns the best hops if every series were available. Print them with name_of_hop().
Hops recommended_hops(const Rules& rules, const Facts& facts);

// Returns the best hops among these releases. Returns nothing if they leave an error or a risk that
// the recommended hops avoid.
std::optional<Hops> hops_among(const Rules& rules,
                               const Facts& facts,
                               const std::vector<nats::Version>& available);

// Returns "2.12.x" for the last release of a series, otherwise the version.
std::string name_of_hop(const nats::Version& hop);

// Returns the facts for an upgrade to `target` after every server has reached `running`.
Facts facts_of_hop(Facts facts, const std::string& running, const std::string& target);

// Returns the findings of evaluate_rules(), with the recommended path in their remedies.
findings::Findings evaluate_upgrade(const Rules& rules, const Facts& facts);

}  // namespace rules
