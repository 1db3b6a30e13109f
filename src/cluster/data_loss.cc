// SPDX-License-Identifier: Apache-2.0
#include "cluster/data_loss.h"

#include "base/excess.h"
#include "cluster/judge.h"
#include "cluster/snapshot_summary.h"

#include <algorithm>
#include <limits>
#include <utility>

namespace cluster {

const findings::Kind kDataLost(
    {.id = "data-lost",
     .severity = findings::Severity::risk,
     .why = "The restart of the next server may lose more.",
     .explanation =
         "A stream, a consumer or messages were there directly before a server stopped, and were "
         "gone after its start. No limit, acknowledgment or request explains it. Files of the "
         "store may have been damaged or deleted earlier, which shows only at the next start.\n\n"
         "Read the log of that server, and restore what is lost from a backup. Check the stores of "
         "the other servers before you go on. An application that deletes something in the last "
         "moment before a stop can cause this finding, too."});

namespace {

constexpr std::uint64_t kAnyNumber = std::numeric_limits<std::uint64_t>::max();

std::uint64_t last_delivered_sequence(const RaftGroupView& stream) {
  std::uint64_t last = 0;
  for (const auto& replica : stream.replicas) {
    for (const auto& consumer : replica.stream->consumer_detail)
      last = std::max(last, consumer.delivered.stream_seq);
  }
  return last;
}

// Returns the number of removed messages that no consumer can have acknowledged.
std::uint64_t count_unacknowledged_removals(const StreamBaseline& before,
                                            const nats::StreamDetail& stream,
                                            std::uint64_t delivered) {
  const auto& now = stream.state;
  if (stream.config.retention == "interest") {
    // A message is removed with the last consumer that needs it.
    if (before.has_expiring_consumer || stream.consumer_detail.empty()) return 0;
  } else if (stream.config.retention == "limits" || delivered == 0) {
    return base::excess(before.messages + base::excess(now.last_seq, before.last_seq),
                        now.messages);
  }
  const auto undelivered =
      base::excess(before.messages, base::excess(delivered + 1, before.first_seq));
  return base::excess(undelivered,
                      std::min(now.messages, base::excess(before.last_seq + 1, now.first_seq)));
}

bool may_have_expired_since(const StreamBaseline& before, const GroupReplica& replica) {
  const bool had_every_sequence = before.messages == before.last_seq + 1 - before.first_seq;
  const bool is_last_gone = replica.stream->state.first_seq > before.last_seq;
  const auto time = had_every_sequence && is_last_gone ? before.last_time : before.first_time;
  return may_have_expired(replica.stream->config, time, replica.sample->jsz.now);
}

bool may_have_been_full(const StreamBaseline& before, const nats::StreamDetail& stream) {
  constexpr std::uint64_t kMaxMessageSize = std::uint64_t{64} << 20;
  const auto& config = stream.config;
  const auto& now = stream.state;
  if (config.max_msgs > 0 && std::cmp_greater_equal(now.messages, config.max_msgs)) return true;
  if (config.max_bytes <= 0) return false;
  const auto limit = static_cast<std::uint64_t>(config.max_bytes);
  if (before.bytes > limit) return true;  // the limit was lowered
  // The last message that made room did not fit beside the present ones.
  const auto largest =
      now.first_seq > before.last_seq ? kMaxMessageSize : std::min(before.bytes, kMaxMessageSize);
  return now.last_seq > before.last_seq && now.bytes + largest > limit;
}

// Returns how many messages the limits of the stream, and headers of new messages, can have removed.
std::uint64_t max_removed_by_limits(const StreamBaseline& before, const GroupReplica& replica) {
  const auto& config = replica.stream->config;
  if (config.allow_msg_ttl || may_have_expired_since(before, replica) ||
      may_have_been_full(before, *replica.stream))
    return kAnyNumber;
  const auto received = base::excess(replica.stream->state.last_seq, before.last_seq);
  if (received == 0) return 0;
  if (!config.mirror.is_null()) return kAnyNumber;  // it skips the sequences that its origin lacks
  if (!config.allow_rollup_hdrs) return config.max_msgs_per_subject > 0 ? received : 0;
  // A rollup replaces the messages of its subject, or all.
  if (config.max_msgs_per_subject <= 0 || replica.stream->state.first_seq > before.last_seq)
    return kAnyNumber;
  constexpr std::uint64_t kLargeHistory = std::uint64_t{1} << 20;  // the product must not overflow
  return received *
         std::min(static_cast<std::uint64_t>(config.max_msgs_per_subject), kLargeHistory);
}

}  // namespace

std::uint64_t count_unexplained_removals(const StreamBaseline& before,
                                         const RaftGroupView& stream) {
  const auto delivered = last_delivered_sequence(stream);
  auto fewest = kAnyNumber;
  for (const auto& replica : stream.replicas) {
    fewest =
        std::min(fewest,
                 base::excess(count_unacknowledged_removals(before, *replica.stream, delivered),
                              max_removed_by_limits(before, replica)));
  }
  return fewest;
}

bool has_clients(const Snapshot& snapshot) {
  return std::ranges::any_of(snapshot.nodes, [](const auto& node) {
    return client_count(node.second) > 0 || has_gateways(node.second) || has_leafs(node.second);
  });
}

JetStreamBaseline make_later_baseline(const Snapshot& snapshot, const JetStreamBaseline& first) {
  auto result = make_jetstream_baseline(snapshot);
  const auto groups = raft_groups(snapshot);
  for (const auto& [key, group] : groups) {
    const auto before = first.streams.find(key);
    const auto now = result.streams.find(key);
    if (before == first.streams.end() || now == result.streams.end()) continue;
    now->second.removed = count_unexplained_removals(before->second, group);
    now->second.is_in_doubt = judge(snapshot, groups, group).verdict() != Verdict::equal;
  }
  for (const auto& [node, sample] : snapshot.nodes) {
    if (sample.jetstream)
      result.requests[sample.jetstream->jsz.server_id] = sample.jetstream->jsz.api.total;
  }
  result.has_clients = has_clients(snapshot);
  return result;
}

}  // namespace cluster
