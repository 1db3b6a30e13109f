// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <set>
#include <string>

// Which versions of nats-server can change a stream's replica count safely. The sources are in
// changes.h and rules.yaml.
namespace rules {

// Returns whether one of the versions applies the previous replica count when it recovers from a
// crash soon after a stream was scaled, and does not report when that danger has passed.
bool recovers_earlier_replica_count(const std::set<std::string>& versions);

// Returns whether streams can be scaled up and down in a cluster that runs any mix of the versions.
bool can_scale_while_mixed(const std::set<std::string>& versions);

}  // namespace rules
