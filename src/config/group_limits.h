// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/placement.h"
#include "config/read_config.h"

namespace config {

// Returns max_ha_assets for the JetStream servers that do not report it. Reads the members' configs
// that are not in `known`. A server that natsctl only monitors gets the lowest limit of the members.
cluster::GroupLimits read_group_limits(const plan::Plan& plan,
                                       const cluster::Snapshot& now,
                                       const ServerConfigs& known = {});

}  // namespace config
