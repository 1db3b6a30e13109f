// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "rules/facts.h"
#include "rules/rule.h"

#include <optional>
#include <string>
#include <vector>

namespace rules {

// What the catalog knows about the release that a cluster runs.
struct Advice {
  nats::Version running;
  const Series* series = nullptr;                // nullptr: unknown
  std::string defects = {};                      // sentences; empty: none concerns this cluster
  std::vector<const Advisory*> advisories = {};  // the most severe first
  // The last release of the running series if that is supported, or else of the oldest one that is.
  // One whose defect this cluster is exposed to is passed over if a later series is free of it.
  // Nothing: the catalog knows no better release.
  std::optional<nats::Version> recommended = {};
};

// Judges the oldest running release. Returns nothing if no server responds. The result refers to the
// rules. Pure.
std::optional<Advice> advise(const Rules& rules, const Facts& facts);

}  // namespace rules
