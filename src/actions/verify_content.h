// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"

#include <cstdint>
#include <string>
#include <vector>

namespace actions {

// The messages of one replica of a stream, up to a sequence. Takes 16 bytes per message.
struct ReplicaContent {
  struct Message {
    std::uint64_t sequence = 0;
    std::uint64_t digest = 0;  // first 64 bits of the SHA-256 of subject, time, headers and payload
  };

  std::string where;  // "on A", "before the upgrade"
  std::uint64_t last_sequence = 0;
  std::vector<Message> messages = {};  // ascending
};

// Compares two contents in the order in which they were read, up to the last sequence of the earlier
// one. In between, messages can be removed, but neither change nor appear: that is an error.
// Returns the number of removed messages. Pure.
base::Result<std::size_t> compare_content(const ReplicaContent& earlier,
                                          const ReplicaContent& later);

}  // namespace actions
