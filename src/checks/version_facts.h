// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"
#include "config/read_config.h"
#include "plan/plan.h"
#include "rules/facts.h"

namespace checks {

// Builds the input for the compatibility rules from monitoring data, configs and the plan. The
// stream list counts as known only if every JetStream server reported all of its streams.
//
// In addition to a stream's config, patterns in rules.yaml can match these derived keys:
//
//   consumer_count       the number of consumers on all servers
//   near_max_msgs        the stream rejects messages when full and is at 90% of max_msgs
//   near_max_bytes       the same for max_bytes
//   has_initial_message  first_seq is configured and the first message has not been removed
//   has_messages         the stream is not empty
//   is_unused            the stream has never stored a message
//   publishers           the stream received a message in the last hour
//   sourced_by           the `mirror` and `sources` entries that refer to this stream
//   mqtt_retained        retained MQTT messages exist; the only key set on internal streams
//
// A consumer has the key `other_replica_count` if its replica count differs from its stream's.
rules::Facts version_facts(const plan::Plan& plan,
                           const cluster::Snapshot& now,
                           const config::ServerConfigs& configs);

}  // namespace checks
