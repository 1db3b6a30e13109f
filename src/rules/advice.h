// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "rules/facts.h"
#include "rules/rule.h"

#include <optional>
#include <string>
#include <vector>

namespace rules {

// An assessment of the version that a cluster is running, based on the release catalog
// (rules.yaml): support status, known bugs, security advisories and the recommended upgrade.
struct Advice {
  nats::Version running;
  const Series* series = nullptr;                // nullptr if not in the catalog
  std::string defects = {};                      // known bugs that affect this cluster, if any
  std::vector<const Advisory*> advisories = {};  // the most severe first
  // The version to upgrade to, or nullopt if no better version is known. This is the latest patch
  // release of the running minor version or, if that is no longer supported, of the oldest
  // supported one. A release with a bug that affects this cluster is skipped if a later minor
  // version is unaffected. It may be a patch that only the list of releases has.
  std::optional<nats::Version> recommended = {};
  // The smallest upgrade that closes all of `advisories` but `unfixed`; unset if there is none.
  std::optional<nats::Version> smallest_fix = {};
  std::vector<const Advisory*> unfixed = {};  // those of `advisories` that no known release closes
  // The end of the list of releases, or why that could not be read. Only the list can show that a
  // version is current (invariant I45).
  std::optional<nats::Version> newest = {};
  std::string list_error = {};
};

// Returns upgrade advice for the oldest version running in the cluster, or nullopt if no server is
// responding. `rules` must outlive the result, which holds pointers to its entries.
// `listed` has the releases that exist, oldest first.
std::optional<Advice> advise(const Rules& rules,
                             const Facts& facts,
                             const base::Result<std::vector<nats::Version>>& listed);

}  // namespace rules
