// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "config/server_config.h"
#include "findings/finding.h"

#include <map>
#include <string>

// Compares the feature flags of a running server with those that it will have after its restart or
// reload. No I/O.
namespace checks {

extern const findings::Kind kAckSubjectsChange;

using FeatureFlags = std::map<std::string, bool>;

// Returns the flags in effect. There are none before 2.14.
FeatureFlags feature_flags_in(const base::Json& varz);

// Returns the flags whose value changes, with the new value. `defaults` has the flags that the next
// release knows. A flag that a release does not know is off.
FeatureFlags find_changed_flags(const FeatureFlags& running,
                                const FeatureFlags& defaults,
                                const config::ServerConfig& next);

// Returns a risk if the changes break a permission, an import or an export of the config.
findings::Findings check_changed_flags(const FeatureFlags& changed,
                                       const config::ServerConfig& next);

}  // namespace checks
