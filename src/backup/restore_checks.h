// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "backup/restore_plan.h"

#include <vector>

// Predicts what a cluster will do with the streams of a backup. No I/O.
// Source: nats-server server/jetstream.go, checkAllLimits; server/jetstream_cluster.go,
// selectPeerGroup
namespace backup {

// Checks the versions, subjects, account limits and placement for the streams that are uploaded.
findings::Findings check_restore(const std::vector<PlannedStream>& streams,
                                 const cluster::Snapshot& now);

// Returns whether a server may remove messages of the archive by itself, because they have expired or
// were acked.
bool may_remove_messages(const OpenedStream& stream, base::WallTime now);

// Returns the servers of a JetStream domain that respond.
std::vector<const cluster::Sample*> servers_of_domain(const cluster::Snapshot& now,
                                                      const std::string& domain);

}  // namespace backup
