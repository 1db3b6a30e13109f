// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/leaf/settings.h"
#include "broker/server/config_report.h"
#include "broker/server/options.h"

namespace broker {

// Reads leafnodes { remotes }; used by apply_leafnodes() (options_reader.h).
void read_leaf_remotes(const nats::ConfigField& field, LeafSettings& leaf, ConfigReport& report);

// Rejects duplicate users.
base::Result<void> check_leaf_users(const LeafSettings& leaf);

// Validates constraints that span several keys in the leafnodes block: for example, accounts must
// exist and all of a remote's URLs must be of the same type.
// Source: nats-server server/leafnode.go (validateLeafNode)
base::Result<void> validate_leafs(const Options& options);

}  // namespace broker
