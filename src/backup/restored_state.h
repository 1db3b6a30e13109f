// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "backup/open_backup.h"
#include "cluster/raft_groups.h"

#include <string>

// Compares a restored stream with its backup. Clients may already be using it. No I/O.
namespace backup {

// Checks the state that the server reports at the end of the upload.
base::Result<void> check_uploaded_state(const OpenedStream& source,
                                        const nats::StreamState& state,
                                        base::WallTime now);

// Checks the ack floors that the replicas of a consumer report. There are none if it does not exist.
base::Result<void> check_ack_floors(const OpenedStream& source,
                                    const std::string& consumer,
                                    const std::vector<nats::SequencePair>& floors);

// Checks that every replica of the stream and of its durable consumers has caught up.
base::Result<void> check_replicas(const OpenedStream& source,
                                  const cluster::RaftGroups& groups,
                                  const cluster::RaftGroupView& stream);

}  // namespace backup
