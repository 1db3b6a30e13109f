// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"

#include <set>
#include <string>

// Finds consumers that the meta group has assigned, but that no server runs. A rejected request for a
// work queue consumer can leave one behind. /healthz then fails until it is deleted. No I/O.
//
// Source: nats-server issue 8123; /healthz of 2.12.0 and 2.14.0.
namespace cluster {

// A consumer that is being created looks the same for a moment.
inline constexpr base::nanoseconds kTimeToCreateConsumer = std::chrono::seconds(3);

// Returns the paths of the consumers that this server has been missing for `duration`, and that no
// other server lists. Returns none while a JetStream server has no /jsz response.
std::set<std::string> find_orphaned_consumers(const Snapshot& now,
                                              const Sample& server,
                                              base::nanoseconds duration = kTimeToCreateConsumer);

inline constexpr const char* kOrphanedConsumerRemedy =
    "Waiting does not help. Delete the consumer with `nats consumer rm`, which works even if it "
    "times out. Its stream keeps the messages.";

}  // namespace cluster
