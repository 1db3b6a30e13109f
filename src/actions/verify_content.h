// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/jetstream/replica_reader.h"
#include "base/result.h"

namespace actions {

// Compares two sets of message digests from the same stream, up to `earlier.last_sequence`, and
// returns the number of messages removed in between. Returns an error if a message was changed or
// added. No I/O.
base::Result<std::size_t> compare_content(const ReplicaContent& earlier,
                                          const ReplicaContent& later);

}  // namespace actions
