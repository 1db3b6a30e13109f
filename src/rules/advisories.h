// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "rules/facts.h"
#include "rules/rule.h"

#include <optional>
#include <set>
#include <string_view>
#include <vector>

// Answers questions about the security advisories in the release catalog. The results point into
// `rules`, and list the most severe advisory first.
namespace rules {

using Advisories = std::vector<const Advisory*>;

// Returns whether `name` is the advisory's ID or one of its aliases. Ignores case.
bool has_name(const Advisory& advisory, std::string_view name);

// Returns nullptr for an unknown ID.
const Advisory* find_advisory(const Rules& rules, std::string_view id);

Advisories advisories_of(const Rules& rules, const nats::Version& version);

bool is_serious(const Advisory& advisory);  // high or critical

struct AdvisoryChange {
  Advisories closed;      // affect a running version, but not the target
  Advisories introduced;  // affect the target, but no running version
};

AdvisoryChange compare_advisories(const Rules& rules,
                                  const std::set<nats::Version>& running,
                                  const nats::Version& target);

// Returns the last patch release of the series that the catalog has reviewed, or that fixes an
// advisory.
nats::Version last_known_release(const Rules& rules, const Series& series);

// Returns whether `version` or a later known release is unaffected by the advisory.
bool has_fix(const Rules& rules, const Advisory& advisory, const nats::Version& version);

// Returns the oldest release that has no advisory with a fix, is no downgrade for any server, and has
// no known bug that affects this cluster.
std::optional<nats::Version> first_release_without_advisories(const Rules& rules,
                                                              const Facts& facts);

}  // namespace rules
