// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "rules/facts.h"
#include "rules/rule.h"

#include <optional>
#include <string>
#include <vector>

namespace rules {

// The catalog's assessment of the version that a cluster is running.
struct Advice {
  nats::Version running;
  const Series* series = nullptr;                // nullptr if not in the catalog
  std::string defects = {};                      // known bugs that affect this cluster, if any
  std::vector<const Advisory*> advisories = {};  // the most severe first
  // The latest patch of the running series if it is still supported, otherwise of the oldest
  // supported series. A version with a bug that affects this cluster is skipped if a later series
  // is unaffected. nullopt if the catalog has no better version.
  std::optional<nats::Version> recommended = {};
};

// Assesses the oldest running version. Returns nullopt if no server is responding. The result
// points into `rules`, which must outlive it.
std::optional<Advice> advise(const Rules& rules, const Facts& facts);

}  // namespace rules
