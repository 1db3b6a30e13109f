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
using base::Json;
using base::Result;

// ---- comparing readings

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

// ---- reading replicas

// Reads the replicas of one stream by making each the leader in turn.
class ReplicaReader {
 public:
  ReplicaReader(Context& context, const cluster::RaftGroupView& stream)
      : context_(context), stream_(stream), access_(context.plan, context.poller) {}

  // Leaves the candidate as the leader.
  Result<StreamReadings> read_all(const std::string& candidate, const std::set<std::string>& omit) {
    TRY(access_.check(stream_));
    StreamReadings readings;
    readings.config = stream_.replicas.front().stream->config;
    readings.candidate_before = TRY(read(candidate));
    for (const auto& replica : stream_.replicas) {
      if (replica.node == candidate || omit.contains(replica.node)) continue;
      auto other = read(replica.node);
      if (!other) {
        static_cast<void>(make_leader(candidate));
        return std::move(other).error();
      }
      readings.others.push_back(*std::move(other));
    }
    readings.candidate_after = TRY(read(candidate));
    TRY(read_consumers(readings));
    return readings;
  }

 private:
  Result<void> make_leader(const std::string& node) {
    return require_success(transfer_leaders(context_, {{stream_.key(), node}}));
  }

  Result<ReplicaReading> read(const std::string& node) {
    constexpr auto kTimeout = std::chrono::seconds(30);
    ReplicaReading reading;
    TRY(retry(context_, kTimeout, [&]() -> Result<void> {
      TRY(make_leader(node));
      reading = TRY(read_leader(node));
      return {};
    }));
    return reading;
  }

  // Requests INFO after the anchor message, because only INFO shows which server is responding.
  Result<ReplicaReading> read_leader(const std::string& node) {
    auto* api = TRY(access_.api(stream_));
    if (anchor_ == 0) anchor_ = TRY(access_.info(stream_))["state"]["last_seq"].unsigned_integer();
    const auto message = api->request(stream_, "MSG.GET", Json::object({{"seq", anchor_}}));
    if (!message && message.error().code == ErrorCode::timeout) return message.error();
    const auto info = TRY(api->request(stream_, "INFO", Json::object({{"deleted_details", true}})));
    if (info["cluster"]["leader"].text() != node)
      return Error(ErrorCode::timeout, node + " lost leadership while its replica was being read");

    const auto& state = info["state"];
    ReplicaReading reading{.node = node,
                           .first = state["first_seq"].unsigned_integer(),
                           .last = state["last_seq"].unsigned_integer(),
                           .first_time = cluster::time_of_message(state["first_ts"].text()),
                           .anchor_time = cluster::time_of_message(
                               message ? (*message)["message"]["time"].text() : "")};
    reading.clock = TRY(clock_of(node));
    for (const auto& sequence : state["deleted"].items())
      reading.deleted.push_back(sequence.unsigned_integer());
    std::ranges::sort(reading.deleted);
    std::erase_if(reading.deleted, [&](auto sequence) { return sequence < reading.first; });
    // Treat a replica without messages as an empty range, regardless of the sequences it reports.
    if (state["messages"].unsigned_integer() == 0) reading.first = reading.last + 1;

    const auto listed = reading.last + 1 - reading.first - reading.deleted.size();
    if (listed != state["messages"].unsigned_integer() && reading.first <= reading.last)
      return Error(ErrorCode::protocol,
                   fmt::format("{} reports {} messages but lists {} sequence numbers",
                               node,
                               state["messages"].unsigned_integer(),
                               listed));
    return reading;
  }

  // Records the consumers' positions. Work queue and interest streams remove acked messages, and
  // each replica does so at a different time.
  Result<void> read_consumers(StreamReadings& readings) {
    if (readings.config.retention == "limits") return {};
    const auto now = TRY(poll_all_streams(context_));
    const auto groups = cluster::raft_groups(now);
    const auto consumers = cluster::consumer_states(groups, stream_);
    readings.acknowledged = cluster::common_ack_floor(consumers);
    for (const auto* consumer : consumers)
      readings.delivered = std::max(readings.delivered, consumer->delivered.stream_seq);
    return {};
  }

  // Returns the time of the node's server.
  Result<base::WallTime> clock_of(const std::string& node) {
    const auto now = context_.poller.fetch(cluster::Freshness::health(node));
    const auto* sample = now.find(node);
    if (!sample || !sample->varz) return Error(ErrorCode::timeout, node + " is not responding");
    return sample->varz->now;
  }

  Context& context_;
  const cluster::RaftGroupView& stream_;
  cluster::StreamAccess access_;
  std::uint64_t anchor_ = 0;
};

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
  return ReplicaReader(context, stream).read_all(candidate, omit);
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
