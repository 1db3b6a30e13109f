// SPDX-License-Identifier: Apache-2.0
#include "actions/repair_streams.h"

#include "actions/action_factories.h"
#include "actions/backup_streams.h"
#include "actions/common/manual_commands.h"
#include "actions/common/replicas.h"
#include "actions/common/scaling.h"
#include "base/first_few.h"
#include "base/shell.h"
#include "base/text.h"
#include "cluster/damage.h"
#include "cluster/restart_risks.h"
#include "findings/acceptances.h"
#include "playbook/repair.h"

#include <algorithm>

#include <fmt/core.h>

namespace actions {

namespace {

using base::Error;
using base::ErrorCode;
using base::Json;
using base::Result;

// ---- comparing readings

// Sequences in ascending ranges, since a replica may lack millions.
class SequenceSet {
 public:
  void add(std::uint64_t sequence) {
    if (ranges_.empty() || ranges_.back().second + 1 != sequence)
      ranges_.emplace_back(sequence, sequence);
    ranges_.back().second = sequence;
    ++count_;
  }

  bool empty() const { return count_ == 0; }

  // "131 messages (7, 131 to 260)"
  std::string describe() const {
    constexpr std::size_t kMaxRanges = 5;
    std::vector<std::string> texts;
    for (std::size_t i = 0; i < std::min(kMaxRanges, ranges_.size()); ++i) {
      const auto [first, last] = ranges_[i];
      texts.push_back(first == last ? std::to_string(first) : fmt::format("{} to {}", first, last));
    }
    return fmt::format("{} (sequence {})",
                       base::count_of(count_, "message"),
                       base::first_few(texts, kMaxRanges, ranges_.size()));
  }

 private:
  std::vector<std::pair<std::uint64_t, std::uint64_t>> ranges_;
  std::size_t count_ = 0;
};

// Returns whether a message that `later` has was missing in `earlier`. Each server removes expired
// messages by its own clock.
bool is_missing(const StreamReadings& readings,
                const ReplicaReading& earlier,
                const ReplicaReading& later,
                std::uint64_t sequence) {
  constexpr auto kClockMargin = std::chrono::minutes(1);
  if (sequence > earlier.last) return false;
  if (sequence >= earlier.first) return std::ranges::binary_search(earlier.deleted, sequence);
  return readings.config.max_age == base::nanoseconds() ||
         earlier.first_time - later.first_time > kClockMargin;
}

// Returns the sequences of the replica for which `is_meant` holds.
template <class Predicate>
SequenceSet select_sequences(const ReplicaReading& replica, const Predicate& is_meant) {
  SequenceSet selected;
  auto deleted = replica.deleted.begin();
  for (auto sequence = std::max<std::uint64_t>(replica.first, 1); sequence <= replica.last;
       ++sequence) {
    if (deleted != replica.deleted.end() && *deleted == sequence) {
      ++deleted;
    } else if (is_meant(sequence)) {
      selected.add(sequence);
    }
  }
  return selected;
}

// Returns whether one replica has an older message than the other at the same sequence. It has then
// stored a message that the other has not.
bool is_ahead(const ReplicaReading& one, const ReplicaReading& other) {
  return one.anchor_time != base::WallTime() && other.anchor_time != base::WallTime() &&
         one.anchor_time < other.anchor_time;
}

Result<void> check_has_all_of_others(const StreamReadings& readings) {
  const auto& candidate = readings.candidate_before;
  for (const auto& other : readings.others) {
    if (is_ahead(other, candidate))
      return Error(ErrorCode::refused,
                   fmt::format("{} has stored more messages than {}, so their sequences differ",
                               other.node,
                               candidate.node));
    const auto more = select_sequences(other, [&](std::uint64_t sequence) {
      return sequence > readings.acknowledged && is_missing(readings, candidate, other, sequence);
    });
    if (!more.empty())
      return Error(
          ErrorCode::refused,
          fmt::format("{} has {} that {} lacks", other.node, more.describe(), candidate.node));
  }
  return {};
}

// Checks that at least `needed` of the other replicas have each message of the candidate.
Result<void> check_others_have(const StreamReadings& readings, std::ptrdiff_t needed) {
  const auto& candidate = readings.candidate_after;
  const auto& others = readings.others;
  if (std::ranges::count_if(others, [&](auto& one) { return !is_ahead(candidate, one); }) < needed)
    return Error(
        ErrorCode::refused,
        candidate.node + " has stored more messages than others, so their sequences differ");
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
                           lacking.size() == 1 ? "lacks" : "lack"));
}

// ---- reading replicas

// Reads the replicas of one stream, each while it leads.
class ReplicaReader {
 public:
  ReplicaReader(Context& context, const cluster::RaftGroupView& stream)
      : context_(context), stream_(stream), access_(context.plan, context.poller) {}

  // The candidate leads afterwards.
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
    readings.acknowledged = TRY(acknowledged_by_all(candidate));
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

  // The anchor comes first, since only the response to INFO says who has answered.
  Result<ReplicaReading> read_leader(const std::string& node) {
    auto* api = TRY(access_.api(stream_));
    if (anchor_ == 0) anchor_ = TRY(access_.info(stream_))["state"]["last_seq"].unsigned_integer();
    const auto message = api->request(stream_, "MSG.GET", Json::object({{"seq", anchor_}}));
    if (!message && message.error().code == ErrorCode::timeout) return message.error();
    const auto info = TRY(api->request(stream_, "INFO", Json::object({{"deleted_details", true}})));
    if (info["cluster"]["leader"].text() != node)
      return Error(ErrorCode::timeout, node + " lost the leadership while its replica was read");
    const auto& state = info["state"];
    ReplicaReading reading{.node = node,
                           .first = state["first_seq"].unsigned_integer(),
                           .last = state["last_seq"].unsigned_integer(),
                           .first_time = cluster::time_of_message(state["first_ts"].text()),
                           .anchor_time = cluster::time_of_message(
                               message ? (*message)["message"]["time"].text() : "")};
    for (const auto& sequence : state["deleted"].items())
      reading.deleted.push_back(sequence.unsigned_integer());
    std::ranges::sort(reading.deleted);
    std::erase_if(reading.deleted, [&](auto sequence) { return sequence < reading.first; });
    // An empty replica has nothing, whatever its sequences say.
    if (state["messages"].unsigned_integer() == 0) reading.first = reading.last + 1;
    const auto listed = reading.last + 1 - reading.first - reading.deleted.size();
    if (listed != state["messages"].unsigned_integer() && reading.first <= reading.last)
      return Error(ErrorCode::protocol,
                   fmt::format("{} counts {} messages and lists {}",
                               node,
                               state["messages"].unsigned_integer(),
                               listed));
    return reading;
  }

  // Work queues and interest streams remove these messages, each replica at a time of its own.
  Result<std::uint64_t> acknowledged_by_all(const std::string& node) {
    const auto now = TRY(poll_all_streams(context_));
    const auto& sample = now.nodes.at(node).jetstream;
    const auto replica = sample ? cluster::replica_in(stream_, node, *sample) : std::nullopt;
    if (!replica || replica->stream->config.retention == "limits") return 0;
    std::optional<std::uint64_t> floor;
    for (const auto& consumer : replica->stream->consumer_detail)
      floor = std::min(floor.value_or(UINT64_MAX), consumer.ack_floor.stream_seq);
    return floor.value_or(0);
  }

  Context& context_;
  const cluster::RaftGroupView& stream_;
  cluster::StreamAccess access_;
  std::uint64_t anchor_ = 0;
};

// ---- rebuilding

// Repairs one stream from the replica on `good`.
class StreamRebuilder {
 public:
  StreamRebuilder(Context& context, const cluster::RaftGroupView& stream, std::string good)
      : context_(context), stream_(stream), good_(std::move(good)) {}

  Result<void> run() {
    const GroupKeys keys = {stream_.key()};
    TRY(lead(keys));
    TRY(back_up());
    TRY(bring_consumers());
    TRY(scale_to_one());
    TRY(require_success(restore_groups(context_)));
    const auto now = TRY(poll_all_streams(context_));
    const auto groups = cluster::raft_groups(now);
    if (!groups.contains(stream_.key())) return {};
    const auto readings =
        TRY(ReplicaReader(context_, groups.at(stream_.key())).read_all(good_, {}));
    if (auto equal = check_equal(readings); !equal)
      return Error(ErrorCode::protocol, "its replicas still differ: " + equal.error().what);
    return require_success(ensure_flow(context_, keys));
  }

 private:
  Result<void> lead(const GroupKeys& keys) {
    std::map<std::string, std::string> moves;
    for (const auto& key : keys)
      moves[key] = good_;
    return require_success(transfer_leaders(context_, moves));
  }

  Result<void> back_up() {
    if (!cluster::supports_backup(stream_, context_.poller.latest())) return {};
    const auto& configured = context_.plan.policy.jetstream.backup;
    const auto root =
        configured.empty() ? context_.run_directory / "backup" : configured / context_.run_id;
    const auto directory = TRY(back_up_stream(context_, stream_, root));
    context_.add_note("backup for nats stream restore: " + base::shell_word(directory.string()));
    return {};
  }

  // Returns the state to which the group returns. An unfinished upgrade may have scaled it already.
  ScaledGroup intent_for(const cluster::RaftGroupView& group, int replicas) const {
    const auto earlier = context_.scaled.find(group.key());
    auto intent = earlier == context_.scaled.end() ? original_state_of(group) : earlier->second;
    intent.scaled_to = replicas;
    intent.leader = good_;
    return intent;
  }

  // A consumer without a replica on the good server would lose its position with the stream's replica.
  // Scaling it up and down moves it there. An ephemeral one cannot be moved, and would be left broken.
  Result<void> bring_consumers() {
    const auto now = TRY(poll_all_streams(context_));
    const auto groups = cluster::raft_groups(now);
    cluster::StreamAccess access(context_.plan, context_.poller);
    GroupKeys moved;
    for (const auto* consumer : cluster::consumers_of(groups, stream_)) {
      if (consumer->replica_on(good_)) continue;
      if (consumer->is_ephemeral()) {
        TRY(delete_ephemeral(access, *consumer));
        continue;
      }
      context_.scaled[consumer->key()] = intent_for(*consumer, stream_.expected_replicas());
      moved.insert(consumer->key());
    }
    if (moved.empty()) return {};
    TRY(context_.record_scaled(context_.scaled));
    TRY(require_success(scale_groups(context_, moved, context_.plan.policy.gates.timeout)));
    TRY(lead(moved));
    const auto later = TRY(poll_all_streams(context_));
    return require_success(return_counts(context_, moved, later, {}));
  }

  Result<void> delete_ephemeral(cluster::StreamAccess& access,
                                const cluster::RaftGroupView& consumer) const {
    if (!consumer.may_be_recreated()) {
      TRY(findings::refusal(
          {cluster::kStreamLost.at(cluster::restart_risk_subject(consumer),
                                   "The repair deletes this ephemeral consumer.")},
          context_.plan.policy.accept));
    }
    const auto deleted = TRY(access.api(consumer))->request(consumer, "DELETE");
    return deleted || deleted.error().code == ErrorCode::not_found ? Result<void>()
                                                                   : deleted.error();
  }

  Result<void> scale_to_one() {
    const auto now = TRY(poll_all_streams(context_));
    const auto groups = cluster::raft_groups(now);
    GroupKeys all = {stream_.key()};
    GroupKeys scaled = all;
    for (const auto* consumer : cluster::consumers_of(groups, stream_)) {
      if (consumer->may_be_recreated()) continue;
      all.insert(consumer->key());
      // The others follow their stream.
      if (!consumer->is_ephemeral() && consumer->replicas.front().consumer->config.num_replicas > 1)
        scaled.insert(consumer->key());
    }
    for (const auto& key : scaled) {
      if (groups.contains(key)) context_.scaled[key] = intent_for(groups.at(key), 1);
    }
    TRY(context_.record_scaled(context_.scaled));
    TRY(lead(all));
    TRY(require_success(scale_groups(context_, scaled, context_.plan.policy.gates.timeout)));
    const auto later = TRY(poll_all_streams(context_));
    const auto remaining = cluster::raft_groups(later);
    const auto stream = remaining.find(stream_.key());
    if (stream == remaining.end() || stream->second.replica_on(good_)) return {};
    return Error(ErrorCode::protocol,
                 "the servers kept another replica than that on " + good_ + "; restore the backup");
  }

  Context& context_;
  const cluster::RaftGroupView& stream_;
  const std::string good_;
};

// Returns the node of the good replica.
Result<std::string> establish_good_replica(Context& context,
                                           const cluster::RaftGroupView& stream,
                                           const cluster::Damage& damage) {
  const auto candidate = cluster::likely_good(stream, damage);
  const auto readings = TRY(ReplicaReader(context, stream).read_all(candidate, damage.truncated));
  const auto checked = check_candidate(readings);
  if (checked) return candidate;
  return Error(ErrorCode::refused,
               fmt::format("{}. These may be lost messages, or deleted or rejected ones. Name the "
                           "server of the good replica with --good {}",
                           checked.error().what,
                           base::shell_word(stream.path() + "=SERVER")));
}

Result<void> repair_damaged_streams(Context& context) {
  // A stream that an earlier attempt has left with one replica is good, and only needs the others back.
  if (has_shrunk(context.scaled)) TRY(require_success(restore_groups(context)));
  const auto options = playbook::repair_options_of({.list = {context.step}});
  const auto damages = cluster::find_lasting_damages(context.poller);
  const auto now = TRY(poll_all_streams(context));
  const auto groups = cluster::raft_groups(now);
  std::map<std::string, std::string> good_by_key;
  for (const auto& [key, stream] : groups) {
    if (!stream.consumer.empty() ||
        (!damages.contains(key) && !options.names_stream(stream.path())))
      continue;
    Result<std::string> good = options.good_server(stream.path());
    if (good->empty()) good = establish_good_replica(context, stream, damages.at(key));
    if (!good) return std::move(good).error().in(stream.path());
    good_by_key[key] = *good;
  }
  for (const auto& [key, good] : good_by_key) {
    const auto& stream = groups.at(key);
    if (auto rebuilt = StreamRebuilder(context, stream, good).run(); !rebuilt)
      return std::move(rebuilt).error().in("cannot repair " + stream.path());
    context.add_note(fmt::format("{} was rebuilt from {}", stream.path(), good));
  }
  return {};
}

}  // namespace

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

Action repair_streams() {
  return {.name = "repair-streams",
          .apply = repair_damaged_streams,
          // Which replica is a good one cannot be told by hand.
          .manual_commands = [](const Manual& manual, const playbook::Step&) {
            return Lines{manual.natsctl({"repair"})};
          }};
}

}  // namespace actions
