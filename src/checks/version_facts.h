// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"
#include "config/read_config.h"
#include "plan/plan.h"
#include "rules/facts.h"

namespace checks {

// Collects the input of the compatibility rules from monitoring data, configs and the plan. Streams
// are known only if every server with JetStream has reported all of its own.
//
// Besides its configuration, the settings of a stream have these keys for the patterns of rules.yaml:
//
//   consumer_count       the number of its consumers
//   near_max_msgs        it rejects messages when it is full, and is at 90 % of that limit
//   near_max_bytes       likewise
//   has_initial_message  it has a first_seq, and no message has been removed from its start
//   has_messages         it is not empty
//   is_unused            it has never had a message
//   publishers           it has received a message in the last hour
//   sourced_by           the entries in `mirror` and `sources` of other streams that name it
//   mqtt_retained        it has retained MQTT messages; the server's own streams have no other key
//
// Those of a consumer have `other_replica_count` if its count differs from that of its stream.
rules::Facts version_facts(const plan::Plan& plan,
                           const cluster::Snapshot& now,
                           const config::ServerConfigs& configs);

}  // namespace checks
