// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "backup/restore_marks.h"
#include "backup/restore_plan.h"
#include "backup/stream_client.h"

#include <map>

namespace backup {

// How long the servers take to notice that an upload was interrupted, and to clean up.
inline constexpr auto kUploadExpiry = std::chrono::seconds(7);

using Failures = std::map<StreamId, std::string>;  // the cause, by stream

// Creates one stream from its archive, and checks the state that the server reports.
base::Result<void> upload_stream(StreamClient& client,
                                 const PlannedStream& stream,
                                 std::size_t max_payload,
                                 const OnProgress& on_progress);

// Restores the streams, and waits until all their replicas and consumers match the backup. A stream
// that fails does not stop the others. The result is an error only after a cancellation, or if
// `marks` cannot be locked.
base::Result<Failures> restore_streams(const plan::Plan& plan,
                                       cluster::Poller& poller,
                                       const std::vector<PlannedStream>& streams,
                                       const RestoreMarks& marks);

}  // namespace backup
