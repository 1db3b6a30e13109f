// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "backup/archive.h"
#include "backup/stream_client.h"

#include <cstdint>
#include <string>
#include <vector>

// Compares an archive with the stream that it was taken from, which clients keep changing. An error
// means that the snapshot must be taken again. No I/O.
namespace backup {

// Fails if the archive is missing more messages than the stream has removed between the two states.
// Returns the number of messages that a restore brings back at least.
base::Result<std::uint64_t> compare_messages(const ArchiveContents& archive,
                                             const nats::StreamState& before,
                                             const nats::StreamState& after);

// Returns whether a new message can remove an older one of its subject, as in a bucket. A snapshot can
// then miss both. Source: nats-server pull request 8820.
bool replaces_messages(const nats::StreamSettings& stream);

// The subjects that a stream had before its snapshot. Takes eight bytes for each.
class SubjectChecklist {
 public:
  void expect(std::string_view subject);
  void begin_checking();  // between the last expect() and the other calls
  void check_off(std::string_view subject);

  bool is_open(std::string_view subject) const;  // expected, but not checked off

  bool has_open_subjects() const { return checked_count_ < hashes_.size(); }

 private:
  std::size_t position_of(std::string_view subject) const;

  std::vector<std::size_t> hashes_;
  std::vector<bool> is_checked_;
  std::size_t checked_count_ = 0;
};

struct ConsumerComparison {
  std::string added_entries = {};           // to append to a tar archive
  std::vector<std::string> in_memory = {};  // durable consumers that the format cannot hold
  std::vector<std::string> silent = {};     // not in the archive, and did not respond
};

// Fails if a durable consumer in `before` is missing from the archive, or is further behind there.
//
// Two defects of tar archives would recur in every attempt, so they are fixed in `archive` and by the
// returned entries:
// - The archive has only the consumers with a replica on the server of the stream's leader.
// - It has the consumers' state from a later moment than the messages. After a restore, such a consumer
//   would skip the new messages that reuse those sequences.
base::Result<ConsumerComparison> compare_consumers(ArchiveContents& archive,
                                                   const std::string& stream,
                                                   const ConsumerList& before);

// Returns whether a consumer at `floor` would deliver messages again that were acked at `reference`.
bool is_behind(const nats::SequencePair& floor, const nats::SequencePair& reference);

}  // namespace backup
