// SPDX-License-Identifier: Apache-2.0
#include "cluster/data_loss.h"

#include "base/excess.h"
#include "cluster/dead_letters.h"
#include "cluster/removal_log.h"
#include "cluster/replica_comparison.h"
#include "cluster/snapshot_summary.h"

#include <algorithm>
#include <limits>
#include <utility>

namespace cluster {

const findings::Kind kDataLost(
    {.id = "data-lost",
     .severity = findings::Severity::risk,
     .why = "Restarting the next server could cause further data loss.",
     .explanation =
         "A stream, a consumer or messages existed immediately before a server stopped, but were "
         "gone after it restarted. No limit, ack or API request explains the loss. Files in the "
         "store may have been damaged or deleted earlier, which only becomes visible at the next "
         "startup.\n\nCheck the server's log, and restore the lost data from a backup. Inspect the "
         "stores on the other servers before you continue.\n\nIf natsctl may have missed an API "
         "request, it says that it cannot tell why the data is missing. An application may then "
         "have deleted the data just before the server stopped, or just after it started. If so, "
         "accept this risk.",
     .turns_off_check = true});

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

std::uint64_t count_removals(const StreamBaseline& before, const nats::StreamState& now) {
  return base::excess(before.messages + base::excess(now.last_seq, before.last_seq), now.messages);
}

// Returns the number of removed messages that no consumer can have acknowledged.
std::uint64_t count_unacknowledged_removals(const StreamBaseline& before,
                                            const nats::StreamDetail& stream,
                                            std::uint64_t delivered) {
  const auto& now = stream.state;
  if (stream.config.retention == "interest") {
    // An interest stream drops a message when the last consumer that needs it is deleted.
    if (before.has_expiring_consumer || stream.consumer_detail.empty()) return 0;
  } else if (stream.config.retention == "limits" || delivered == 0) {
    return count_removals(before, now);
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

// Returns an upper bound on the messages that preceded the stream's current first message.
std::uint64_t max_removed_from_front(const StreamBaseline& before, const nats::StreamState& now) {
  const auto next = before.last_seq + 1;
  return std::min(before.messages, base::excess(std::min(now.first_seq, next), before.first_seq)) +
         base::excess(now.first_seq, next);
}

// Returns an upper bound on the messages that new ones have replaced. A schedule that fires also
// counts as a new message.
std::uint64_t max_replaced(const StreamBaseline& before,
                           const nats::StreamDetail& stream,
                           Explanations explanations) {
  const auto& config = stream.config;
  const auto received = base::excess(stream.state.last_seq, before.last_seq);
  if (!config.allow_rollup_hdrs || explanations < Explanations::usual)
    return config.max_msgs_per_subject > 0 ? received : 0;
  if (received > 0 && explanations == Explanations::any &&
      (config.max_msgs_per_subject <= 0 || stream.state.first_seq > before.last_seq))
    return kAnyNumber;
  constexpr std::uint64_t kLargeHistory = std::uint64_t{1} << 20;  // the product must not overflow
  const auto history =
      static_cast<std::uint64_t>(std::max<std::int64_t>(config.max_msgs_per_subject, 1));
  return received * std::min(history, kLargeHistory);
}

// Returns an upper bound on the messages removed by stream limits and by headers.
std::uint64_t max_removed_by_settings(const StreamBaseline& before,
                                      const GroupReplica& replica,
                                      Explanations explanations) {
  const auto& stream = *replica.stream;
  const auto front = max_removed_from_front(before, stream.state);
  const bool has_expired = may_have_expired_since(before, replica);
  if (explanations == Explanations::certain) {
    const bool is_only_first = has_expired && front == 1;
    return is_only_first || is_front_at_limit(stream, replica.sample->jsz.now) ? front : 0;
  }

  const auto replaced = max_replaced(before, stream, explanations);
  if (replaced == kAnyNumber ||
      (stream.config.allow_msg_ttl && explanations >= Explanations::usual))
    return kAnyNumber;
  // A mirror uses up the sequences of its origin's gaps.
  const auto skipped =
      stream.config.mirror.is_null() ? 0 : base::excess(stream.state.last_seq, before.last_seq);
  return replaced + skipped + (has_expired ? front : max_evicted(before, stream));
}

// Returns an upper bound on the messages that a work queue's consumers have acked since the
// baseline. Unbounded unless all consumers have filters, since sequences give a better bound
// otherwise.
std::uint64_t max_acknowledged(const JetStreamBaseline& before,
                               const RaftGroups& groups,
                               const RaftGroupView& stream) {
  const auto& detail = *stream.replicas.front().stream;
  if (detail.config.retention != "workqueue" ||
      before.streams.at(stream.key()).has_expiring_consumer)
    return kAnyNumber;

  const auto prefix = stream.key() + "/";
  for (auto at = before.consumers.lower_bound(prefix);
       at != before.consumers.end() && at->first.starts_with(prefix);
       ++at) {
    if (!groups.contains(at->first)) return kAnyNumber;
  }

  std::uint64_t sum = 0;
  for (const auto* consumer : consumers_of(groups, stream)) {
    const auto* leader = consumer->leader();
    const auto earlier = before.consumers.find(consumer->key());
    const bool is_known = earlier != before.consumers.end();
    if (!leader || !has_filter(*leader->consumer) ||
        (is_known && consumer->created() > before.taken))
      return kAnyNumber;
    sum += base::excess(leader->consumer->delivered.consumer_seq,
                        is_known ? earlier->second.acknowledged : 0);
  }
  return sum;
}

std::uint64_t count_doubtful_removals(const JetStreamBaseline& baseline,
                                      const RaftGroups& groups,
                                      const RaftGroupView& stream) {
  const auto& before = baseline.streams.at(stream.key());
  const auto delivered = last_delivered_sequence(stream);
  const auto acknowledged = max_acknowledged(baseline, groups, stream);

  auto fewest = kAnyNumber;
  for (const auto& replica : stream.replicas) {
    const auto removed = count_removals(before, replica.stream->state);
    const auto unacknowledged =
        std::max(count_unacknowledged_removals(before, *replica.stream, delivered),
                 base::excess(removed, acknowledged));
    fewest = std::min(fewest,
                      base::excess(unacknowledged,
                                   max_removed_by_settings(before, replica, Explanations::usual)));
  }
  return fewest;
}

}  // namespace

std::uint64_t count_unexplained_removals(const StreamBaseline& before,
                                         const RaftGroupView& stream,
                                         Explanations explanations) {
  const auto delivered = last_delivered_sequence(stream);
  auto fewest = kAnyNumber;
  for (const auto& replica : stream.replicas) {
    const auto unexplained =
        explanations == Explanations::none
            ? count_removals(before, replica.stream->state)
            : base::excess(count_unacknowledged_removals(before, *replica.stream, delivered),
                           max_removed_by_settings(before, replica, explanations));
    fewest = std::min(fewest, unexplained);
  }
  return fewest;
}

std::uint64_t max_evicted(const StreamBaseline& before, const nats::StreamDetail& now) {
  constexpr std::uint64_t kMaxMessageSize = std::uint64_t{64} << 20;
  const auto& config = now.config;
  const auto front = max_removed_from_front(before, now.state);
  const auto received = base::excess(now.state.last_seq, before.last_seq);
  if (received > 0 && !config.mirror.is_null()) return front;
  // A stream that discards new messages evicts only if its limit is lowered, or to replace a value.
  const auto added = config.discard != "new" || config.max_msgs_per_subject > 0 ? received : 0;

  if (config.max_bytes > 0) {
    // The last message evicted must have been too large to fit alongside the remaining ones.
    const auto largest = now.state.first_seq > before.last_seq
                             ? kMaxMessageSize
                             : std::min(before.bytes, kMaxMessageSize);
    const auto peak = std::max(before.bytes, added > 0 ? now.state.bytes + largest : 0);
    if (std::cmp_greater(peak, config.max_bytes)) return front;
  }
  if (config.max_msgs <= 0) return 0;
  return std::min(
      front, base::excess(before.messages + added, static_cast<std::uint64_t>(config.max_msgs)));
}

bool is_front_at_limit(const nats::StreamDetail& stream, base::WallTime time) {
  constexpr auto kMargin = std::chrono::seconds(1);
  const auto& config = stream.config;
  const auto& state = stream.state;
  const auto oldest = time_of_message(state.messages > 0 ? state.first_ts : state.last_ts);
  if (config.max_age > base::nanoseconds() && oldest != base::WallTime() &&
      time + kMargin - oldest >= config.max_age)
    return true;
  if (state.messages == 0) return false;
  const auto with_more = state.bytes + (2 * state.bytes / state.messages);
  return (config.max_msgs > 0 && std::cmp_greater_equal(state.messages, config.max_msgs)) ||
         (config.max_bytes > 0 && std::cmp_greater(with_more, config.max_bytes));
}

bool are_removals_compared(const Snapshot& now,
                           const JetStreamBaseline& first,
                           const RaftGroupView& stream) {
  const auto key = stream.key();
  const auto before = first.streams.find(key);
  // Replicas are compared with each other.
  if (before == first.streams.end() || stream.storage() != Storage::one_disk ||
      count_unexplained_removals(before->second, stream, Explanations::certain) == 0)
    return true;
  if (const auto check = now.removals ? now.removals->stores.find(key) : std::nullopt)
    return check->is_compared;
  const auto& varz = now.nodes.at(stream.replicas.front().node).varz;
  return varz && varz->start < first.taken;  // it was not restarted
}

bool has_clients(const Snapshot& snapshot) {
  return std::ranges::any_of(snapshot.nodes, [](const auto& node) {
    return client_count(node.second) > 0 || has_gateways(node.second) || has_leafs(node.second);
  });
}

JetStreamBaseline make_later_baseline(const Snapshot& snapshot,
                                      const JetStreamBaseline& first,
                                      const std::optional<JetStreamBaseline>& previous) {
  auto result = make_jetstream_baseline(snapshot);
  const auto groups = raft_groups(snapshot);
  for (const auto& [key, group] : groups) {
    const auto now = result.streams.find(key);
    if (!first.streams.contains(key) || now == result.streams.end()) continue;
    auto& removed = now->second.removed;
    removed = count_doubtful_removals(first, groups, group);
    if (previous && previous->streams.contains(key))
      removed = std::max(
          removed,
          previous->streams.at(key).removed + count_doubtful_removals(*previous, groups, group));
    now->second.is_in_doubt = compare_replicas(snapshot, groups, group).verdict() != Verdict::equal;
  }

  for (const auto& [node, sample] : snapshot.nodes) {
    if (sample.jetstream)
      result.requests[sample.jetstream->jsz.server_id] = sample.jetstream->jsz.api.total;
  }
  result.has_clients = has_clients(snapshot);
  return result;
}

}  // namespace cluster
