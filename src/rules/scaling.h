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

// Returns whether, with one of the versions, an R1 stream or consumer can lose what it has
// acknowledged if its server crashes just after it was scaled up. Nothing but a quorum of current
// replicas and a meta group snapshot ends that danger, and neither can precede the scale-up.
//
// Before 2.12, the new, empty replicas elect a leader, which erases the original. Before 2.15, the
// server can recover with the old count, and ack publishes on its own.
// Source: nats-server server/raft.go, scaleUp; server/jetstream_cluster.go, updateStream; commit
// 49e37dbe6; seen with 2.10.29, 2.11.17, 2.12.15 and 2.14.5.
bool has_crash_window(const std::set<std::string>& versions);

// Returns whether streams can be scaled up and down in a cluster that runs any mix of the versions.
bool can_scale_while_mixed(const std::set<std::string>& versions);

}  // namespace rules
