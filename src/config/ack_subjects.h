// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/server_config.h"

#include <string>
#include <vector>

// The feature flag js_ack_fc_v2 changes the subjects of acks and of flow control. No I/O.
//
//   off   $JS.ACK.STREAM.CONSUMER.…
//   on    $JS.ACK.DOMAIN.HASH.STREAM.CONSUMER.…
//
// Source: nats-server server/feature_flags.go; ADR-15.
namespace config {

inline constexpr const char* kAckSubjectsFlag = "js_ack_fc_v2";

// Returns the permissions, imports and exports that stop matching these subjects if the flag changes
// to `is_on`: "accounts.APP.users.bob.permissions.publish ($JS.ACK.ORDERS.>)". An entry does not
// count if another one in its list matches the new subjects.
std::vector<std::string> find_outdated_ack_subjects(const ServerConfig& config, bool is_on);

}  // namespace config
