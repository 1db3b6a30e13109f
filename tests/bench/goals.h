// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/bench/scenario.h"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace bench {

// The result of one scenario: medians by release in measurement order, the broker first. Empty for
// a release that does not support the scenario.
struct Outcome {
  const Scenario* scenario = nullptr;
  std::vector<std::optional<Numbers>> releases = {};
};

// The broker compared with the better of the other releases.
struct Comparison {
  double ours = 0;
  double theirs = 0;

  double ratio() const { return theirs > 0 ? ours / theirs : 0; }
};

std::optional<Comparison> compare(const Outcome& outcome, Quantity quantity);

enum class Met { yes, no, unknown };

// Whether the goal is met, with a text for goal and result: "server CPU at most 0.33: 0.29". For a
// missed goal also possible reasons: the kernel's share alone, and the number of cores used.
struct GoalResult {
  Met met = Met::unknown;
  std::string options = {};
  std::string seen = {};
  std::string reason = {};
};

GoalResult evaluate(const Goal& goal, const Outcome& outcome, const std::vector<Outcome>& all);

}  // namespace bench
