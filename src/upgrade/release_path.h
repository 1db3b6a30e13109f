// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "findings/finding.h"
#include "plan/plan.h"
#include "rules/facts.h"

#include <functional>
#include <string>
#include <vector>

// The sequence of releases that an upgrade goes through. Each hop is a separate run.
namespace upgrade {

struct ReleasePath {
  std::vector<plan::Release> releases = {};  // never empty; ends with the plan's target
  // Findings for the hops after the first, and errors in release.via.
  findings::Findings findings = {};
  // Describes which recommended hops the path skips, and why. Empty if none are skipped.
  std::string omissions = {};
  base::nanoseconds pauses{};  // the sum of rules::time_to_settle()
};

// Returns the findings that would prevent the nodes from obtaining or starting a release.
using CheckRelease = std::function<findings::Findings(const plan::Release&)>;

// Chooses the upgrade path. Uses the plan's release.via if set, minus versions that the servers are
// already past. Otherwise computes the path from the mirror's releases (rules/release_path.h),
// skipping unavailable hops, or all hops if the plan specifies a binary or an image.
ReleasePath choose_path(const plan::Plan& plan,
                        const rules::Facts& facts,
                        const CheckRelease& check);

std::vector<std::string> versions_of(const ReleasePath& path);

// Returns a copy of the plan that targets `release`.
plan::Plan with_release(plan::Plan plan, plan::Release release);

}  // namespace upgrade
