// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"
#include "base/result.h"

#include <filesystem>

namespace actions {

// Writes and verifies a snapshot of the stream leader's replica, unless a valid one already exists.
// Returns the snapshot directory, `directory`/[DOMAIN/]ACCOUNT/STREAM.
base::Result<std::filesystem::path> back_up_stream(Context& context,
                                                   const cluster::RaftGroupView& stream,
                                                   std::filesystem::path directory);

// Verifies a stream.tar.s2 file in constant memory. Returns an error if a checksum is wrong, the
// archive is incomplete, or the server wrote an error into it.
// Source: nats-server server/filestore.go streamSnapshot (tar); from 2.15 server/stream_backup.go
// and server/archive.
base::Result<void> verify_backup(const std::filesystem::path& file);

}  // namespace actions
