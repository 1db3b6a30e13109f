// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "backup/inventory.h"
#include "backup/manifest.h"
#include "backup/stream_client.h"

namespace backup {

struct SaveResult {
  SavedStream stream = {};
  findings::Findings left_out = {};  // of its consumers
};

// Writes the stream's files into the backup `root`. Repeats the snapshot for a while if it fails or
// differs from the stream. A failure leaves no archive. Returns ErrorCode::not_found if the stream was
// deleted.
base::Result<SaveResult> save_stream(StreamClient& client,
                                     const SourceStream& source,
                                     const fs::path& root,
                                     const OnProgress& on_progress);

}  // namespace backup
