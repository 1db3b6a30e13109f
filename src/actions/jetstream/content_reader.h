// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"
#include "cluster/io/stream_access.h"

#include <atomic>
#include <cstdint>
#include <mutex>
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

// Reads the messages of stream replicas, at policy.jetstream.verify_rate. Only a leader answers such
// requests, so each replica leads in turn. A consumer would be faster, but is not possible on a work
// queue and changes what an interest stream keeps. Thread-safe.
class ContentReader {
 public:
  // `timeout` limits the retries of each read.
  ContentReader(Context& context, cluster::StreamAccess& access, base::nanoseconds timeout)
      : context_(context), access_(access), timeout_(timeout) {}

  // Reads the sequences `first` to `last` from the replica on `node`, and leaves it as the leader.
  // Moving the leaders of many streams is faster if the caller has done it for all of them.
  base::Result<ReplicaContent> read(const cluster::RaftGroupView& stream,
                                    const std::string& node,
                                    std::uint64_t first,
                                    std::uint64_t last);

 private:
  base::Result<void> check_leader(const cluster::RaftGroupView& stream, const std::string& node);
  base::Result<void> read_from_leader(const cluster::RaftGroupView& stream,
                                      std::uint64_t first,
                                      ReplicaContent& content);
  base::Time reserve_rate(std::size_t bytes, base::Time requested);

  Context& context_;
  cluster::StreamAccess& access_;
  const base::nanoseconds timeout_;
  std::atomic<std::size_t> active_reads_ = 0;
  std::mutex mutex_;
  base::Time reserved_until_{};  // protected by mutex_
};

}  // namespace actions
