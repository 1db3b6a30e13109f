// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "backup/manifest.h"
#include "backup/open_backup.h"
#include "cluster/sample.h"

// What an interrupted upload leaves behind. The servers give up after five seconds, but do not clean up:
//
//   standalone  nothing, the first messages of a message archive, or the whole stream
//   R1          an assignment in the meta group; its server may have a copy that accepts no messages
//   R2 and up   also empty replicas on the other servers, which elect a leader and accept messages
//
// They refuse another restore of that name, and can neither continue an upload nor rename a stream.
// Source: nats-server server/jetstream_cluster.go, processStreamAssignmentResults; seen with 2.10.29,
// 2.14.11 and 2.15.1
namespace backup {

// Returns whether `stream` is what an upload of `source` has left, and no application has used it. That
// needs a response from every server. Each replica must have been created when the upload `began`, and
// have no message, consumer or delivery beyond those in the archive. No I/O.
bool is_unused_leftover(const cluster::Snapshot& now,
                        const StreamId& stream,
                        const OpenedStream& source,
                        base::Time began);

}  // namespace backup
