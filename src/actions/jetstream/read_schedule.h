// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

namespace actions {

// Decides which messages of a stream to request at the same time. No I/O.
//
// Each request asks for the first message at or after a sequence. The schedule walks many short
// ranges side by side, so that gaps cost few requests. It opens only a few new ranges per batch, so
// that it notices large messages before it has requested many of them.
class ReadSchedule {
 public:
  struct Response {
    std::uint64_t sequence = kNone;
    std::size_t bytes = 0;
  };

  static constexpr std::uint64_t kNone = UINT64_MAX;  // the stream has no later message

  ReadSchedule(std::uint64_t first, std::uint64_t last);

  // Returns up to `max_requests` sequences in ascending order. Empty when all have been read.
  std::vector<std::uint64_t> next_batch(std::size_t max_requests);

  // Takes the responses to the last batch, in its order. Returns the indexes of those with a message
  // to keep. The others repeat a message, or lie beyond the last sequence.
  std::vector<std::size_t> advance(std::span<const Response> responses);

 private:
  struct Range {
    std::uint64_t first = 0;
    std::uint64_t last = 0;
    std::size_t bytes = 0;  // of its previous message
  };

  std::vector<Range> unread_;        // ascending; a batch requests the beginning of the first few
  std::size_t batch_size_ = 1;       // at most; it doubles, so that a short read takes few requests
  std::uint64_t mean_distance_ = 1;  // between the recent messages
};

}  // namespace actions
