// SPDX-License-Identifier: Apache-2.0
#include "actions/jetstream/replica_readings.h"

#include "actions/jetstream/replicas.h"
#include "actions/jetstream/sequence_set.h"
#include "base/text.h"
#include "cluster/damage.h"
#include "cluster/dead_letters.h"
#include "cluster/io/compare_streams.h"

#include <algorithm>

#include <fmt/core.h>

// The stream stays in use while it is read, so two readings can differ without any damage. The
// comparison allows for each normal cause:
//
// - Publishes: sequences beyond the end of the earlier reading are ignored.
// - Deletes: a message counts as missing only if a later reading has it. The candidate's first
//   reading thus shows what it is missing, and its last reading shows what the others are missing.
// - Expiry: messages that may have expired by the server's own clock are ignored.
// - Acks: in work queue and interest streams, messages up to the common ack floor are ignored.
//
// Replicas can also store different messages under the same sequence numbers. To detect this, each
// reading includes the timestamp of the message at one fixed sequence, called the anchor.
namespace actions {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

// Returns whether a message that `later` has was missing in `earlier`. Each server removes expired
// messages by its own clock.
bool is_missing(const StreamReadings& readings,
                const ReplicaReading& earlier,
                const ReplicaReading& later,
                std::uint64_t sequence) {
  if (sequence > earlier.last) return false;
  if (sequence >= earlier.first) return std::ranges::binary_search(earlier.deleted, sequence);
  return !cluster::may_have_expired_all(
      readings.config, later.first_time, earlier.first_time, earlier.clock);
}

bool has_sequence(const ReplicaReading& replica, std::uint64_t sequence) {
  return sequence >= replica.first && sequence <= replica.last &&
         !std::ranges::binary_search(replica.deleted, sequence);
}

// Returns the sequences of the replica for which `is_selected` holds.
template <class Predicate>
SequenceSet select_sequences(const ReplicaReading& replica, const Predicate& is_selected) {
  SequenceSet selected;
  auto deleted = replica.deleted.begin();
  for (auto sequence = std::max<std::uint64_t>(replica.first, 1); sequence <= replica.last;
       ++sequence) {
    if (deleted != replica.deleted.end() && *deleted == sequence) {
      ++deleted;
    } else if (is_selected(sequence)) {
      selected.add(sequence);
    }
  }
  return selected;
}

// Returns whether `one` has an older message than `other` at the anchor sequence. If so, `one` has
// stored an extra message, which shifted its sequence numbers.
bool is_ahead(const ReplicaReading& one, const ReplicaReading& other) {
  return one.anchor_time != base::WallTime() && other.anchor_time != base::WallTime() &&
         one.anchor_time < other.anchor_time;
}

Result<void> check_has_all_of_others(const StreamReadings& readings) {
  const auto dropped = find_dropped(readings);
  if (dropped.count > 0) return Error(ErrorCode::refused, dropped.description);
  return {};
}

// Checks that at least `needed` of the other replicas have each message of the candidate.
Result<void> check_others_have(const StreamReadings& readings, std::ptrdiff_t needed) {
  const auto& candidate = readings.candidate_after;
  const auto& others = readings.others;
  if (std::ranges::count_if(others, [&](auto& one) { return !is_ahead(candidate, one); }) < needed)
    return Error(
        ErrorCode::refused,
        candidate.node +
            " has stored more messages than other replicas, so their sequence numbers differ");

  const auto rare = select_sequences(candidate, [&](std::uint64_t sequence) {
    return sequence > readings.acknowledged &&
           std::ranges::count_if(others, [&](const ReplicaReading& other) {
             return !is_missing(readings, other, candidate, sequence);
           }) < needed;
  });
  if (rare.empty()) return {};

  std::vector<std::string> lacking;
  for (const auto& other : others) {
    const auto lacks = [&](auto sequence) {
      return is_missing(readings, other, candidate, sequence);
    };
    if (!select_sequences(candidate, lacks).empty()) lacking.push_back(other.node);
  }
  return Error(ErrorCode::refused,
               fmt::format("{} has {} that {} {}",
                           candidate.node,
                           rare.describe(),
                           base::join(lacking, " and "),
                           lacking.size() == 1 ? "is missing" : "are missing"));
}

}  // namespace

DroppedMessages find_dropped(const StreamReadings& readings) {
  const auto& candidate = readings.candidate_before;
  DroppedMessages dropped;
  std::vector<std::string> parts;
  for (auto other = readings.others.begin(); other != readings.others.end(); ++other) {
    const auto is_dropped = [&](std::uint64_t sequence) {
      return sequence > readings.acknowledged && is_missing(readings, candidate, *other, sequence);
    };
    const auto is_new = [&](std::uint64_t sequence) {
      return is_dropped(sequence) &&
             std::none_of(readings.others.begin(), other, [&](const auto& earlier) {
               return has_sequence(earlier, sequence) &&
                      is_missing(readings, candidate, earlier, sequence);
             });
    };

    dropped.count += select_sequences(*other, is_new).size();
    if (is_ahead(*other, candidate)) {
      dropped.count = std::max<std::uint64_t>(dropped.count, 1);
      parts.push_back(
          fmt::format("{} has stored more messages than {}, so their sequence numbers differ",
                      other->node,
                      candidate.node));
    } else if (const auto more = select_sequences(*other, is_dropped); !more.empty()) {
      parts.push_back(fmt::format(
          "{} has {} that {} is missing", other->node, more.describe(), candidate.node));
    }
  }
  dropped.description = base::join(parts, ", and ");
  return dropped;
}

Result<void> check_candidate(const StreamReadings& readings) {
  TRY(check_has_all_of_others(readings));
  const auto needed = readings.config.num_replicas / 2;
  if (std::ssize(readings.others) < needed)
    return Error(ErrorCode::refused,
                 fmt::format("only {} has the messages up to sequence {}",
                             readings.candidate_after.node,
                             readings.candidate_after.last));
  return check_others_have(readings, needed);
}

Result<void> check_equal(const StreamReadings& readings) {
  TRY(check_has_all_of_others(readings));
  return check_others_have(readings, std::ssize(readings.others));
}

Result<StreamReadings> read_replicas(Context& context,
                                     const cluster::RaftGroupView& stream,
                                     const std::string& candidate,
                                     const std::set<std::string>& omit) {
  ReplicaReader reader(context, std::chrono::seconds(30));
  std::uint64_t anchor = 0;
  StreamReadings readings;
  readings.config = stream.replicas.front().stream->config;
  readings.candidate_before = TRY(reader.read_sequences(stream, candidate, anchor));
  for (const auto& replica : stream.replicas) {
    if (replica.node == candidate || omit.contains(replica.node)) continue;
    auto other = reader.read_sequences(stream, replica.node, anchor);
    if (!other) static_cast<void>(transfer_leaders(context, {{stream.key(), candidate}}));
    readings.others.push_back(TRY(std::move(other)));
  }
  readings.candidate_after = TRY(reader.read_sequences(stream, candidate, anchor));
  if (readings.config.retention == "limits") return readings;

  // Work queue and interest streams remove acked messages, each replica at a different time.
  const auto now = TRY(poll_all_streams(context));
  const auto groups = cluster::raft_groups(now);
  const auto consumers = cluster::consumer_states(groups, stream);
  readings.acknowledged = cluster::common_ack_floor(consumers);
  for (const auto* consumer : consumers)
    readings.delivered = std::max(readings.delivered, consumer->delivered.stream_seq);
  return readings;
}

Result<Failures> find_differing_streams(Context& context,
                                        const std::map<std::string, std::string>& survivors,
                                        base::nanoseconds timeout) {
  Failures failures;
  if (survivors.empty()) return failures;
  base::report_progress("comparing the replicas");
  const auto now = TRY(poll_all_streams(context));
  const auto groups = cluster::raft_groups(now);

  const auto comparison =
      cluster::compare_streams(context.poller,
                               {&context.plan.policy.accept, &context.before},
                               timeout,
                               [&](const auto& key) { return survivors.contains(key); });
  for (const auto& [key, damage] : comparison.damages)
    failures[key] = "the replicas differ";

  Failures unread;
  for (const auto& [key, compared] : comparison.unknown) {
    const auto& survivor = survivors.at(key);
    const auto verdict = compared.replicas.find(survivor);
    if (!groups.contains(key) || !groups.at(key).replica_on(survivor) ||
        (verdict != compared.replicas.end() && verdict->second == cluster::Verdict::equal))
      continue;
    auto readings = read_replicas(context, groups.at(key), survivor);
    if (!readings) {
      unread[key] = readings.error().what;
      continue;
    }
    // Ignore all delivered messages: acks arrive in any order, and followers may keep an acked
    // message for minutes.
    readings->acknowledged = readings->delivered;
    if (const auto dropped = find_dropped(*readings); dropped.count > 0)
      failures[key] = dropped.description;
  }

  TRY(base::check_canceled());
  note_failures(context, "could not compare replicas", unread);
  return failures;
}

}  // namespace actions
