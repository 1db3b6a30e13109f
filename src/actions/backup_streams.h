// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "cluster/raft_groups.h"

#include <filesystem>

namespace actions {

// Returns whether the servers can take a snapshot of the stream. Before 2.15 they cannot if it is in
// memory.
bool supports_backup(const cluster::RaftGroupView& stream, const cluster::Snapshot& now);

// Reads a stream.tar.s2 in constant memory. Returns an error if a checksum is wrong, if the archive
// is incomplete, or if the server has written an error into it.
// Source: nats-server server/filestore.go streamSnapshot (tar); from 2.15 server/stream_backup.go
// and server/archive.
base::Result<void> verify_backup(const std::filesystem::path& file);

}  // namespace actions
