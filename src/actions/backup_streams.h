// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"

#include <filesystem>

namespace actions {

// Reads a stream.tar.s2 in constant memory. Returns an error if a checksum is wrong, if the archive
// is incomplete, or if the server has written an error into it.
// Source: nats-server server/filestore.go streamSnapshot (tar); from 2.15 server/stream_backup.go
// and server/archive.
base::Result<void> verify_backup(const std::filesystem::path& file);

}  // namespace actions
