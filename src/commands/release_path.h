// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "findings/finding.h"
#include "plan/plan.h"
#include "rules/facts.h"

#include <functional>
#include <string>
#include <vector>

// Chooses the sequence of releases that an upgrade goes through. The upgrade from one release to
// the next is called a hop, and the runner executes each hop separately (run/path.h).
namespace commands {

struct ReleasePath {
  std::vector<plan::Release> releases = {};  // never empty; ends with the plan's target
  // Problems with the intermediate versions listed in release.via, or with any stage of the upgrade
  // after the first.
  findings::Findings findings = {};
  // A message that explains which recommended intermediate versions are skipped, and why. Empty if
  // none are skipped.
  std::string omissions = {};
  base::nanoseconds pauses{};  // total wait for Raft log compaction between releases
};

// A callback that checks whether the servers can obtain and start a release, and returns any
// problems.
using CheckRelease = std::function<findings::Findings(const plan::Release&)>;

// Chooses the releases to upgrade through. If the plan sets release.via, uses those versions,
// except any that the servers are already past. Otherwise picks the recommended intermediate
// versions (rules/release_path.h) that are on the download mirror and pass `check`. None are picked
// automatically if the plan specifies a binary or an image.
ReleasePath choose_path(const plan::Plan& plan,
                        const rules::Facts& facts,
                        const CheckRelease& check);

std::vector<std::string> versions_of(const ReleasePath& path);

// Returns a copy of the plan that targets `release`.
plan::Plan with_release(plan::Plan plan, plan::Release release);

}  // namespace commands
