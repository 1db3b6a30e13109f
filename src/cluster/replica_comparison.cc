// SPDX-License-Identifier: Apache-2.0
#include "cluster/replica_comparison.h"

#include "base/excess.h"
#include "base/text.h"
#include "cluster/dead_letters.h"
#include "cluster/restart_risks.h"

#include <algorithm>

#include <fmt/core.h>

namespace cluster {

namespace {

using Consumers = std::vector<const nats::ConsumerDetail*>;

const nats::StreamState& counters(const GroupReplica& replica) {
  return replica.stream->state;
}

std::uint64_t count_removed(const GroupReplica& replica) {
  return base::excess(counters(replica).last_seq, counters(replica).messages);
}

bool may_expire(const nats::StreamSettings& stream) {
  return stream.retention == "limits" &&
         (stream.allow_msg_ttl || stream.max_age > base::nanoseconds());
}

// A replica in the last two samples of its server.
struct ReplicaSamples {
  GroupReplica previous;
  GroupReplica now;
  std::vector<GroupReplica> earlier = {};  // newest first; only if it may have expired more

  bool receives_nothing() const { return counters(previous).last_seq == counters(now).last_seq; }

  bool is_idle() const {
    return receives_nothing() && counters(previous).messages == counters(now).messages;
  }
};

// ---- Differences that consumers can explain

std::vector<std::string> filters_of(const nats::ConsumerDetail& consumer) {
  auto filters = consumer.config.filter_subjects;
  if (filters.empty())
    filters = {has_filter(consumer) ? consumer.config.filter_subject : std::string(">")};
  return filters;
}

bool can_match_same_subject(const std::string& one, const std::string& other) {
  const auto some = base::split(one, '.');
  const auto others = base::split(other, '.');
  for (std::size_t i = 0; i < std::min(some.size(), others.size()); ++i) {
    if (some[i] == ">" || others[i] == ">") return true;
    if (some[i] != others[i] && some[i] != "*" && others[i] != "*") return false;
  }
  return some.size() == others.size();
}

// Returns a lower bound on the number of undelivered messages. Pending counts are summed only for
// consumers with disjoint filters.
std::uint64_t count_pending(Consumers consumers) {
  constexpr std::size_t kMaxFilters = 256;  // each is compared with all others
  std::ranges::sort(consumers, std::greater(), &nats::ConsumerDetail::num_pending);
  std::uint64_t pending = 0;
  std::vector<std::string> counted;
  for (const auto* consumer : consumers) {
    if (counted.size() > kMaxFilters) break;
    const auto filters = filters_of(*consumer);
    if (std::ranges::find_first_of(filters, counted, can_match_same_subject) != filters.end())
      continue;
    pending += consumer->num_pending;
    counted.insert(counted.end(), filters.begin(), filters.end());
  }
  return pending;
}

// Returns a lower bound on the undelivered messages in one sample of a work queue or interest
// stream. Only consumer leaders report pending counts. Sequence numbers give a second bound if the
// stream has stored every message since the last delivery.
std::uint64_t count_awaited(const nats::StreamDetail& stream) {
  Consumers consumers;
  for (const auto& consumer : stream.consumer_detail)
    consumers.push_back(&consumer);
  const auto undelivered = count_undelivered(stream);
  const bool has_all_messages =
      stream.config.retention == "workqueue" && undelivered <= stream.state.messages;
  return std::max(count_pending(consumers), has_all_messages ? undelivered : 0);
}

// Explains why a replica of a work queue or interest stream may keep messages that others removed.
class KeptMessages {
 public:
  KeptMessages(const RaftGroups& groups, const RaftGroupView& stream, const ComparisonContext& run)
      : groups_(groups), stream_(stream), run_(run), config_(stream.replicas[0].stream->config) {}

  // Returns an upper bound on the messages that have reached max_deliver: those that consumers
  // count as redelivered, plus those delivered before the run, which they may no longer track.
  // Replicas disagree on such messages (observed on 2.9.10 and 2.10.27, without an upgrade).
  std::uint64_t max_dead() const {
    if (config_.retention == "limits") return 0;
    std::uint64_t most = 0;
    bool has_limit = false;
    for (const auto& replica : stream_.replicas) {
      std::uint64_t count = 0;
      for (const auto& consumer : replica.stream->consumer_detail) {
        if (consumer.config.max_deliver <= 0) continue;
        has_limit = true;
        count += consumer.num_redelivered + consumer.num_ack_pending;
      }
      most = std::max(most, count);
    }

    if (!has_limit) return 0;
    if (!initial_baseline()) return most + most_delivered_messages(stream_);
    const auto before = initial_baseline()->streams.find(stream_.stream_key());
    return most + (before == initial_baseline()->streams.end() ? 0 : before->second.delivered);
  }

  // Returns whether replicas may differ by any number of messages. For example, when a consumer of
  // an interest stream is deleted, each replica decides independently which messages to remove
  // (observed on 2.15.1).
  bool may_be_any_number() const {
    return config_.retention != "limits" &&
           ((run_.accepted && run_.accepted->covers(kAckedMessagesRetained.id, stream_.path())) ||
            is_origin() ||
            (config_.retention == "interest" && (has_changing_consumers() || clears_late())));
  }

 private:
  const JetStreamBaseline* initial_baseline() const {
    if (!run_.before) return nullptr;
    const auto at = run_.before->find(kWholeCluster);
    return at == run_.before->end() || !at->second.jetstream ? nullptr : &*at->second.jetstream;
  }

  // Returns whether another stream mirrors or sources this one. Servers do not list the internal
  // consumer used for that, and only the leader removes the messages that it consumes.
  bool is_origin() const {
    return std::ranges::any_of(groups_, [&](const auto& entry) {
      const auto* leader = entry.second.leader();
      if (!leader) return false;
      // Only an external origin can be in another account.
      const auto is_this = [&](const nats::SourceInfo& origin) {
        return origin.name == stream_.stream &&
               (entry.second.account == stream_.account || !origin.external.is_null());
      };
      const auto& mirror = leader->stream->mirror;
      return (mirror && is_this(*mirror)) || std::ranges::any_of(leader->stream->sources, is_this);
    });
  }

  // Returns whether consumers were created or deleted during the run, or are short-lived by nature.
  bool has_changing_consumers() const {
    const auto is_new = [&](const RaftGroupView* consumer) {
      return consumer->is_ephemeral() ||
             (run_.before && is_new_since(*run_.before, consumer->key(), *consumer));
    };
    if (nats::is_internal(*stream_.replicas.front().stream) ||
        std::ranges::any_of(consumers_of(groups_, stream_), is_new))
      return true;
    if (!initial_baseline()) return false;
    const auto prefix = stream_.stream_key() + "/";
    const auto& known = initial_baseline()->consumers;
    for (auto at = known.lower_bound(prefix); at != known.end() && at->first.starts_with(prefix);
         ++at) {
      if (!groups_.contains(at->first)) return true;
    }
    return false;
  }

  // Returns whether a replica starts with a message that all consumers have acked, and no replica
  // is missing undelivered messages. Followers may remove the message minutes late, and may have
  // become the leader by then (observed since 2.11.17).
  bool clears_late() const {
    const auto consumers = consumer_states(groups_, stream_);
    const auto floor = common_ack_floor(consumers);
    const auto keeps_acknowledged = [&](const GroupReplica& replica) {
      return counters(replica).messages > 0 && counters(replica).first_seq <= floor;
    };
    // The replica's own copy of a consumer may be behind the leader's.
    const auto has_undelivered = [&](const GroupReplica& replica) {
      const auto& state = counters(replica);
      return state.messages >= count_undelivered(*replica.stream) ||
             std::ranges::any_of(consumers, [&](const auto* consumer) {
               return consumer->delivered.stream_seq + state.messages >= state.last_seq;
             });
    };

    // Messages that match no filter still use up a sequence number.
    const bool may_skip =
        std::ranges::all_of(stream_.replicas.front().stream->consumer_detail, has_filter);
    return std::ranges::any_of(stream_.replicas, keeps_acknowledged) &&
           (may_skip || std::ranges::all_of(stream_.replicas, has_undelivered));
  }

  const RaftGroups& groups_;
  const RaftGroupView& stream_;
  const ComparisonContext& run_;
  const nats::StreamSettings& config_;
};

// ---- Comparing two replicas in one sample

// Returns whether expiry explains that `one` has removed more messages than `other`.
bool may_have_expired_more(const GroupReplica& one, const GroupReplica& other) {
  const auto& config = one.stream->config;
  return config.allow_msg_ttl || (counters(one).first_seq > counters(other).first_seq &&
                                  may_have_expired_all(config,
                                                       time_of_message(counters(other).first_ts),
                                                       time_of_message(counters(one).first_ts),
                                                       one.sample->jsz.now));
}

// Returns how many messages `one` is missing, or nullopt if `other` is not as far along in the log.
std::optional<std::uint64_t> count_missing_messages(const GroupReplica& one,
                                                    const GroupReplica& other) {
  if (counters(other).last_seq < counters(one).last_seq) return std::nullopt;
  auto lacking = base::excess(count_removed(one), count_removed(other));
  if (may_have_expired_more(one, other)) {
    if (one.stream->config.allow_msg_ttl) return 0;
    // The age limit removes only from the front.
    lacking = base::excess(lacking, counters(one).first_seq - counters(other).first_seq);
  }
  if (lacking == 0) return 0;
  const bool may_be_acknowledged =
      one.stream->config.retention != "limits" &&
      count_awaited(*other.stream) + lacking <= counters(other).messages;
  return may_be_acknowledged ? 0 : lacking;
}

// Returns whether `other` stores the last message of `one` at a higher sequence. A message has the
// same timestamp on all replicas, so this means that `other` stored a message that `one` rejected.
bool is_shifted(const GroupReplica& one, const GroupReplica& other) {
  // A stream that has not stored a message since its server's start reports a zero time.
  return counters(one).last_ts >= "2000" && counters(one).last_ts == counters(other).last_ts &&
         counters(one).last_seq < counters(other).last_seq;
}

// An empty replica that receives a message before the leader's snapshot begins at the count of all
// earlier writes, including the rejected ones. That can be far beyond the leader's last sequence.
// Source: nats-server server/stream.go, `clfs` in processJetStreamMsg; seen with 2.11.17.
bool begins_after_leader(const GroupReplica& one, const GroupReplica& other) {
  return one.reported_leader() == other.node && one.sample->taken <= other.sample->requested &&
         counters(one).first_seq > counters(other).last_seq + 1;
}

// The first sequence of an empty stream is 0 in 2.9 and 1 in 2.10.
bool have_same_removals(const GroupReplica& one, const GroupReplica& other) {
  return count_removed(one) == count_removed(other) &&
         (counters(one).first_seq == counters(other).first_seq ||
          std::min(counters(one).messages, counters(other).messages) == 0);
}

// Returns whether the replica has every sequence from `first` to its last one.
bool is_complete_from(const GroupReplica& replica, std::uint64_t first) {
  const auto& state = counters(replica);
  return first > state.last_seq ||
         (state.first_seq <= first && state.first_seq + state.messages > state.last_seq);
}

// ---- Comparing two replicas across both samples

// Compares a stream's replicas pairwise. Each function checks whether `one` is missing messages
// that `other` has.
class ReplicaComparer {
 public:
  ReplicaComparer(const RaftGroups& groups,
                  const RaftGroupView& stream,
                  const ComparisonContext& run)
      : groups_(groups),
        stream_(stream),
        kept_(groups, stream, run),
        is_queue_(stream.replicas.front().stream->config.retention != "limits") {}

  ReplicaComparison compare_replicas(const std::vector<ReplicaSamples>& replicas) {
    const bool are_all_seen = replicas.size() == stream_.replicas.size() &&
                              std::ssize(replicas) >= stream_.expected_replicas();
    for (const auto& replica : stream_.replicas)
      result_.replicas[replica.node] = are_all_seen ? Verdict::equal : Verdict::unknown;
    for (const auto& one : replicas) {
      for (const auto& other : replicas) {
        if (&one != &other) compare(one, other);
      }
      if (!damage_.lacking.contains(one.now.node)) damage_.complete_nodes.push_back(one.now.node);
    }
    if (!damage_.lacking.empty()) result_.damage = damage_;
    return result_;
  }

 private:
  void compare(const ReplicaSamples& one, const ReplicaSamples& other) {
    const auto& node = one.now.node;
    const auto behind = base::excess(counters(other.now).last_seq, counters(one.now).last_seq);
    auto lacking = count_holes(one, other);
    if (is_shifted(one.now, other.now)) {
      result_.unsettled[node] =
          fmt::format("stores its last message at sequence {}, but {} stores it at {}",
                      counters(one.now).last_seq,
                      other.now.node,
                      counters(other.now).last_seq);
    }

    // Under load, a shift is visible only if no message arrived between the two servers' samples.
    if (is_shifted(one.now, other.now) && is_shifted(one.previous, other.previous)) {
      damage_.is_shifted = true;
      lacking = std::max(lacking, behind);
    } else if (has_stopped_early(one, other)) {
      damage_.truncated.insert(node);
      lacking = std::max(lacking, std::min(behind, counters(other.now).messages));
    }
    if (lacking == 0) lacking = count_idle_difference(one, other);
    if (lacking == 0) lacking = count_removed_early(one, other);

    auto& verdict = result_.replicas.at(node);
    if (lacking > 0) {
      verdict = Verdict::different;
      damage_.lacking[node] = std::max(damage_.lacking[node], lacking);
    } else if (keeps_removed_messages(other, one.previous)) {
      verdict = std::max(verdict, Verdict::unknown);
      result_.unsettled[other.now.node] = "still holds messages that " + node + " has removed";
    } else if (!has_all_messages(one, other)) {
      verdict = std::max(verdict, Verdict::unknown);
    }
  }

  static std::uint64_t count_holes(const ReplicaSamples& one, const ReplicaSamples& other) {
    if (begins_after_leader(one.previous, other.now))
      return base::excess(counters(other.now).messages, counters(one.now).messages);
    const auto across = count_missing_messages(one.previous, other.now).value_or(0);
    const auto before = count_missing_messages(one.previous, other.previous);
    const auto now = count_missing_messages(one.now, other.now);
    if (before.value_or(across) > 0 && now.value_or(across) > 0)
      return std::max({across, before.value_or(0), now.value_or(0)});

    // Limits remove the oldest messages on all replicas, so a later sample of `other` should not
    // start before an earlier sample of `one`.
    const bool starts_later = one.now.stream->config.retention == "limits" &&
                              one.previous.sample->taken < other.now.sample->requested &&
                              counters(one.previous).last_seq <= counters(other.now).last_seq &&
                              counters(one.previous).messages > 0 &&
                              counters(other.now).messages > 0 &&
                              !may_have_expired_more(one.previous, other.now);
    return starts_later && counters(one.previous).first_seq > counters(other.now).first_seq ? 1 : 0;
  }

  static std::uint64_t count_removed_early(const ReplicaSamples& one, const ReplicaSamples& other) {
    const auto earlier = std::ranges::find_if(one.earlier, [&](const GroupReplica& replica) {
      return replica.sample->jsz.now + kMaxExpiryDelay <= other.now.sample->jsz.now;
    });
    if (earlier == one.earlier.end()) return 0;
    return std::min(count_removed_ahead(*earlier, other.now),
                    base::excess(count_removed(one.now), count_removed(other.now)));
  }

  // Returns whether `one` is stuck behind `other`. A replica that is merely catching up is
  // excluded: its leader reports it as not current, or with a matching lag.
  bool has_stopped_early(const ReplicaSamples& one, const ReplicaSamples& other) const {
    const auto behind = base::excess(counters(other.previous).last_seq, counters(one.now).last_seq);
    const auto* leader = stream_.leader();
    // Servers with many streams are polled less often, so both samples of `one` may predate those
    // of `other`.
    const bool was_asked_later = other.previous.sample->taken <= one.now.sample->requested;
    if (behind == 0 || !was_asked_later || !one.receives_nothing() || !leader ||
        counters(other.now).messages == 0)
      return false;
    return std::ranges::all_of(leader->replicas(), [&](const nats::RaftPeer& peer) {
      const bool is_selected = peer.name == one.now.node || peer.name == other.now.node;
      return !is_selected || (peer.current && peer.lag < behind);
    });
  }

  std::uint64_t count_idle_difference(const ReplicaSamples& one,
                                      const ReplicaSamples& other) const {
    const auto& own = counters(one.now);
    const auto& more = counters(other.now);
    if (!one.is_idle() || !other.is_idle() || own.last_seq != more.last_seq ||
        own.messages > more.messages || have_same_removals(one.now, other.now) ||
        (own.messages == more.messages && own.first_seq < more.first_seq) ||
        may_have_expired_more(one.now, other.now))
      return 0;

    const auto lacking = more.messages - own.messages;
    if (!is_queue_) return std::max<std::uint64_t>(lacking, 1);
    // Each consumer leader counts pending messages on its own replica of the stream.
    if (count_pending(consumer_states(groups_, stream_)) > own.messages) return lacking;
    const bool may_be_cleared = more.first_seq < own.first_seq && more.first_seq <= ack_floor();
    if (may_be_cleared || kept_.may_be_any_number()) return 0;
    const auto dead = kept_.max_dead();
    if (dead == 0) return std::max<std::uint64_t>(lacking, 1);
    return lacking > dead || own.messages < count_undelivered(*other.now.stream) ? lacking : 0;
  }

  // Returns whether `replica` keeps messages that were already removed in `earlier`, an older
  // sample of another replica. This check also works under load. Servers clean up acked messages
  // every few minutes. See actions/lead_work_queues.cc.
  bool keeps_removed_messages(const ReplicaSamples& replica, const GroupReplica& earlier) const {
    const auto& now = counters(replica.now);
    if (!is_queue_ || now.messages == 0 || earlier.sample->taken >= replica.now.sample->requested ||
        have_same_removals(replica.now, earlier))
      return false;
    const auto dead = kept_.max_dead();
    // A dead letter may be the first message on both replicas, so compare removal counts instead.
    const auto progress = base::excess(count_removed(replica.now), count_removed(replica.previous));
    const bool keeps = dead == 0
                           ? counters(replica.previous).first_seq == now.first_seq &&
                                 now.first_seq < counters(earlier).first_seq
                           : count_removed(replica.now) + progress + dead < count_removed(earlier);
    return keeps && !kept_.may_be_any_number();
  }

  bool has_all_messages(const ReplicaSamples& one, const ReplicaSamples& other) const {
    if (counters(one.now).last_seq < counters(other.previous).last_seq) return false;
    if (counters(other.now).messages == 0) return true;
    // A new replica that was still empty may since have begun at the latest message.
    if (counters(one.previous).last_seq == 0 && counters(other.previous).messages > 0) return false;
    if (have_same_removals(one.previous, other.previous) && have_same_removals(one.now, other.now))
      return true;
    // A busy key-value bucket overwrites messages, so its message count stays constant.
    const auto messages = counters(one.now).messages;
    if (!is_queue_ && counters(one.previous).messages == messages &&
        counters(other.previous).messages == messages && counters(other.now).messages == messages)
      return true;
    return is_complete_from(one.previous, first_needed(other));
  }

  std::uint64_t first_needed(const ReplicaSamples& replica) const {
    return std::max(counters(replica.now).first_seq, is_queue_ ? ack_floor() + 1 : 0);
  }

  std::uint64_t ack_floor() const { return common_ack_floor(consumer_states(groups_, stream_)); }

  const RaftGroups& groups_;
  const RaftGroupView& stream_;
  const KeptMessages kept_;
  const bool is_queue_;  // a work queue or an interest stream
  ReplicaComparison result_;
  Damage damage_;
};

}  // namespace

std::string Damage::describe() const {
  std::vector<std::string> parts;
  for (const auto& [node, count] : lacking)
    parts.push_back(fmt::format("on {} is missing {}", node, base::count_of(count, "message")));
  auto text = "The replica " + base::join(parts, ", and the replica ") + ".";
  if (is_majority_full() || complete_nodes.empty()) return text;
  return fmt::format("{} Alternatively, {} may have kept messages that should have been removed.",
                     text,
                     base::join(complete_nodes, " and "));
}

Verdict ReplicaComparison::verdict() const {
  auto worst = Verdict::equal;
  for (const auto& [node, verdict] : replicas)
    worst = std::max(worst, verdict);
  return worst;
}

ReplicaComparison compare_replicas(const Snapshot& now,
                                   const RaftGroups& groups,
                                   const RaftGroupView& stream,
                                   const ComparisonContext& run) {
  if (!stream.consumer.empty() ||
      (stream.replicas.size() < 2 && stream.storage() != Storage::replicated))
    return {};
  std::vector<ReplicaSamples> replicas;
  for (const auto& replica : stream.replicas) {
    const auto& before = now.nodes.at(replica.node).jetstream_before;
    const auto previous = before ? replica_in(stream, replica.node, *before) : std::nullopt;
    if (!previous || previous->stream->created != replica.stream->created) continue;
    auto& samples = replicas.emplace_back(*previous, replica);
    const auto is_ahead_of = [&](const GroupReplica& other) {
      return count_removed(replica) > count_removed(other);
    };
    if (!may_expire(replica.stream->config) || std::ranges::none_of(stream.replicas, is_ahead_of))
      continue;
    for (const auto& sample : now.nodes.at(replica.node).jetstream_earlier) {
      const auto earlier = replica_in(stream, replica.node, *sample);
      if (earlier && earlier->stream->created == replica.stream->created)
        samples.earlier.push_back(*earlier);
    }
  }
  return ReplicaComparer(groups, stream, run).compare_replicas(replicas);
}

std::uint64_t count_removed_ahead(const GroupReplica& one, const GroupReplica& other) {
  if (!may_expire(one.stream->config) || counters(other).last_seq < counters(one).last_seq)
    return 0;
  return base::excess(count_removed(one), count_removed(other));
}

bool may_keep_removed_messages(const RaftGroups& groups,
                               const RaftGroupView& stream,
                               const ComparisonContext& run) {
  const KeptMessages kept(groups, stream, run);
  return kept.max_dead() > 0 || kept.may_be_any_number();
}

bool may_have_expired(const nats::StreamSettings& stream,
                      base::WallTime message,
                      base::WallTime clock) {
  constexpr auto kMargin = std::chrono::seconds(10);  // for the time that a response takes
  return stream.max_age > base::nanoseconds() && message + stream.max_age <= clock + kMargin;
}

bool may_have_expired_all(const nats::StreamSettings& stream,
                          base::WallTime oldest,
                          base::WallTime own_first,
                          base::WallTime clock) {
  constexpr auto kMaxClockDifference = std::chrono::minutes(5);  // between servers
  return may_have_expired(stream, oldest, clock) &&
         (oldest == base::WallTime() || own_first - oldest <= kMaxClockDifference);
}

}  // namespace cluster
