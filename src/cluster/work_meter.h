// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/progress.h"
#include "cluster/raft_groups.h"

#include <cstdint>
#include <string>
#include <vector>

// Reads the progress of JetStream work from /jsz. A consumer's work is complete when it is acked, or
// delivered if it needs no acks. That of a mirror or source is complete when it is stored. No I/O.
namespace cluster {

// Returns whether the group is a consumer of an application or MQTT session, or a stream that copies
// others. Watchers and ordered consumers do not count, because clients replace and abandon them freely.
bool has_work(const RaftGroupView& group);

// Returns whether the consumer delivers nothing more until it gets an ack.
bool is_at_ack_limit(const nats::ConsumerDetail& consumer);

// Returns the streams in the same account and domain that this one mirrors or sources.
std::vector<const RaftGroupView*> origins_of(const RaftGroupView& stream, const RaftGroups& groups);

class WorkMeter {
 public:
  // `group` must have a leader, and has_work().
  void update(const RaftGroupView& group, const RaftGroups& groups);

  void assume_active() { work_.progress.assume_active(); }

  // Treats a consumer as active if it has passed `ack_floor`, unless a slow or absent client would
  // explain its backlog. Call it after update().
  void remember(const GroupReplica& leader, std::uint64_t ack_floor);

  const Work& work() const { return work_; }

 private:
  void read_consumer(const RaftGroupView& group, Progress::Reading& reading);
  void read_copy(const RaftGroupView& group, const RaftGroups& groups, Progress::Reading& reading);

  Work work_;
  bool is_first_ = true;
  nats::SequencePair delivered_;
  std::uint64_t position_ = 0;  // the ack floor, or a copy's last sequence
  std::uint64_t unacked_ = 0;
  std::uint64_t held_ =
      0;  // at the last move: the unacked messages, or the origins' last sequences
};

}  // namespace cluster
