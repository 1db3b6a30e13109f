// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"

#include <cstdint>
#include <string>
#include <vector>

namespace actions {

// Digests of the messages in one stream replica, up to `last_sequence`. Uses 16 bytes per message.
struct ReplicaContent {
  struct Message {
    std::uint64_t sequence = 0;
    std::uint64_t digest = 0;  // first 64 bits of the SHA-256 of subject, time, headers and payload
  };

  std::string where;  // "on A", "before the upgrade"
  std::uint64_t last_sequence = 0;
  std::vector<Message> messages = {};  // ascending
};

// Compares two sets of message digests from the same stream, up to `earlier.last_sequence`, and
// returns the number of messages removed in between. Returns an error if a message was changed or
// added. No I/O.
base::Result<std::size_t> compare_content(const ReplicaContent& earlier,
                                          const ReplicaContent& later);

}  // namespace actions
