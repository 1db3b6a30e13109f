// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"
#include "cluster/io/stream_access.h"

#include <atomic>
#include <cstdint>
#include <functional>
#include <mutex>
#include <string>
#include <vector>

namespace actions {

// The message sequence numbers that one stream replica held at one point in time.
struct ReplicaReading {
  std::string node;
  std::uint64_t first = 1;
  std::uint64_t last = 0;
  std::vector<std::uint64_t> deleted = {};  // gaps between `first` and `last`, ascending
  base::WallTime first_time{};              // timestamp of the first message
  // The timestamp of a reference message, which is looked up by the same sequence number on every
  // replica. Zero if this replica does not have that message.
  base::WallTime anchor_time{};
  base::WallTime clock{};  // the server's time just after the reading
};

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

// Reads stream replicas. Only a leader answers such requests, so each replica leads in turn. A consumer
// would be faster, but is not possible on a work queue and changes what an interest stream keeps.
class ReplicaReader {
 public:
  // The comparison of one stream's messages. Without `nodes`, it begins at the current leader and
  // covers all of the leader's messages.
  struct Comparison {
    const cluster::RaftGroupView* stream = nullptr;
    std::vector<std::string> nodes = {};  // in the order of reading; see leader_first()
    std::uint64_t first = 1;
    std::uint64_t last = 0;
    std::size_t round = 0;          // the index in `nodes` of the replica that is being read
    ReplicaContent reference = {};  // what the caller keeps for later rounds
  };

  // Both are called on several threads, for different streams. `compare` gets each replica, and may
  // change the nodes that follow. If that or the reading fails, the stream's comparison ends with a call
  // of `on_failure`, unless the stream was deleted. An error of `on_failure` ends all comparisons.
  struct Comparer {
    std::string activity;  // for progress reports
    std::function<base::Result<void>(Comparison&, ReplicaContent)> compare;
    std::function<base::Result<void>(const Comparison&, base::Error)> on_failure;
  };

  // `timeout` limits the retries of each reading.
  ReplicaReader(Context& context, base::nanoseconds timeout)
      : context_(context), access_(context.plan, context.poller), timeout_(timeout) {}

  // Returns the nodes of the stream's replicas, beginning with `leader`.
  static std::vector<std::string> leader_first(const cluster::RaftGroupView& stream,
                                               const std::string& leader);

  // Lists the sequences of the replica on `node`, and leaves it as the leader. `anchor` is the sequence
  // of the reference message. If it is zero, it is set to this replica's last sequence.
  base::Result<ReplicaReading> read_sequences(const cluster::RaftGroupView& stream,
                                              const std::string& node,
                                              std::uint64_t& anchor);

  // Reads messages at policy.jetstream.verify_rate, one replica of every stream in each round. The
  // leaders move together between the rounds, because a move polls the state of all groups.
  base::Result<void> compare_messages(std::vector<Comparison> all, const Comparer& comparer);

 private:
  base::Result<void> while_leading(const cluster::RaftGroupView& stream,
                                   const std::string& node,
                                   const std::function<base::Result<void>()>& read);
  base::Result<ReplicaContent> read_next_replica(Comparison& comparison);
  base::Result<void> read_messages(const Comparison& comparison, ReplicaContent& content);
  base::Time reserve_rate(std::size_t bytes, base::Time requested);

  Context& context_;
  cluster::StreamAccess access_;
  const base::nanoseconds timeout_;
  std::atomic<std::size_t> active_reads_ = 0;
  std::mutex mutex_;
  base::Time reserved_until_{};  // protected by mutex_
};

}  // namespace actions
