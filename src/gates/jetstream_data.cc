// SPDX-License-Identifier: Apache-2.0
#include "base/excess.h"
#include "base/shell.h"
#include "cluster/damage.h"
#include "cluster/data_loss.h"
#include "cluster/dead_letters.h"
#include "cluster/restart_risks.h"
#include "gates/jetstream_context.h"
#include "gates/restart_losses.h"

#include <algorithm>
#include <set>

#include <fmt/core.h>

// Checks that JetStream data is complete: each replica is compared with its leader, and each stream
// and consumer with the baseline.
//
// Applications delete, purge and recreate streams and consumers during a run, so a count that has
// changed is no evidence. Replicas that differ are, and so are sequences that go back, and what
// disappears in the restart of a server (restart_losses.h).
//
// A leader's "current" is not sufficient: it was wrong by thousands of messages on 2.10.27 and 2.15.1
// just after a restart. A stream that lost its only server may be recreated empty while all health
// checks succeed.
namespace gates {

namespace {

using cluster::GroupReplica;
using cluster::RaftGroupView;
using Outlook = RiskyState::Outlook;

constexpr auto kClockMargin = std::chrono::minutes(5);  // between servers

const nats::StreamState& stream_state(const GroupReplica& replica) {
  return replica.stream->state;
}

const GroupReplica* find_previous_replica(const JetStreamContext& jetstream,
                                          const std::string& key,
                                          const std::string& node) {
  const auto at = jetstream.before->find(key);
  return at == jetstream.before->end() ? nullptr : at->second.replica_on(node);
}

// Returns whether a stream mirrors or sources this one. Servers do not list the consumer that this takes,
// and only the leader removes what it has received.
bool is_origin(const JetStreamContext& jetstream, const std::string& stream) {
  return std::ranges::any_of(*jetstream.groups, [&](const auto& entry) {
    const auto* leader = entry.second.leader();
    if (!leader) return false;
    const auto& mirror = leader->stream->mirror;
    return (mirror && mirror->name == stream) ||
           std::ranges::count(leader->stream->sources, stream, &nats::SourceInfo::name) > 0;
  });
}

// Replicas of a work queue or interest stream disagree on the messages that have reached max_deliver
// (observed on 2.9.10 and 2.10.27, without an upgrade). Returns how many of these there can be: those
// that the consumers count as redelivered, and those from before the run, which they may have
// forgotten.
std::uint64_t max_dead_messages(const GateContext& context, const RaftGroupView& stream) {
  std::uint64_t most = 0;
  bool has_limit = false;
  for (const auto& replica : stream.replicas) {
    if (replica.stream->config.retention == "limits") return 0;
    std::uint64_t count = 0;
    for (const auto& consumer : replica.stream->consumer_detail) {
      if (consumer.config.max_deliver <= 0) continue;
      has_limit = true;
      count += consumer.num_redelivered + consumer.num_ack_pending;
    }
    most = std::max(most, count);
  }
  const auto* first = find_first_baseline(context);
  if (!has_limit || !first) return most;
  const auto before = first->streams.find(stream.stream_key());
  return most + (before == first->streams.end() ? 0 : before->second.delivered);
}

// Returns whether consumers of the stream have come or gone during the run.
bool has_changing_consumers(const GateContext& context,
                            const JetStreamContext& jetstream,
                            const RaftGroupView& stream) {
  const auto prefix = stream.stream_key() + " > ";
  const auto any_consumer = [&](const auto& by_key, const auto& predicate) {
    for (auto at = by_key.lower_bound(prefix); at != by_key.end() && at->first.starts_with(prefix);
         ++at) {
      if (predicate(at->first, at->second)) return true;
    }
    return false;
  };
  const auto is_new = [&](const auto& key, const auto& group) {
    return is_new_in_run(context, key, group);
  };
  const auto is_gone = [&](const auto& key, const auto&) {
    return !jetstream.groups->contains(key);
  };
  const auto* first = find_first_baseline(context);
  return nats::is_internal(*stream.replicas.front().stream) ||
         any_consumer(*jetstream.groups, is_new) ||
         (first && any_consumer(first->consumers, is_gone));
}

// Returns whether a replica of an interest stream begins with a message that all consumers have
// acknowledged, and none lacks undelivered ones. Followers may remove it minutes late, and may have
// become the leader by then (observed from 2.11.17).
bool clears_late(const JetStreamContext& jetstream, const RaftGroupView& stream) {
  const auto consumers = cluster::consumer_states(*jetstream.groups, stream);
  const auto floor = cluster::common_ack_floor(consumers);
  const auto keeps_acknowledged = [&](const GroupReplica& replica) {
    return stream_state(replica).messages > 0 && stream_state(replica).first_seq <= floor;
  };
  // The replica's own copy of a consumer may be behind the leader's.
  const auto has_undelivered = [&](const GroupReplica& replica) {
    const auto& state = stream_state(replica);
    return state.messages >= cluster::count_undelivered(*replica.stream) ||
           std::ranges::any_of(consumers, [&](const auto* consumer) {
             return consumer->delivered.stream_seq + state.messages >= state.last_seq;
           });
  };
  // Messages that match no filter get a sequence, too.
  const bool may_skip =
      std::ranges::all_of(stream.replicas.front().stream->consumer_detail, cluster::has_filter);
  return std::ranges::any_of(stream.replicas, keeps_acknowledged) &&
         (may_skip || std::ranges::all_of(stream.replicas, has_undelivered));
}

// Returns whether the replicas of the stream may keep different messages, in any number. When a
// consumer of an interest stream is deleted, each replica decides by itself which messages nobody
// needs anymore (observed on 2.15.1).
bool may_keep_delivered(const GateContext& context,
                        const JetStreamContext& jetstream,
                        const RaftGroupView& stream) {
  const auto& retention = stream.replicas.front().stream->config.retention;
  return retention != "limits" &&
         (context.plan.policy.accept.covers(cluster::kAcknowledgedMessages.id, stream.path()) ||
          is_origin(jetstream, stream.stream) ||
          (retention == "interest" &&
           (has_changing_consumers(context, jetstream, stream) || clears_late(jetstream, stream))));
}

bool is_accepted_as_damaged(const GateContext& context, const RaftGroupView& group) {
  return context.plan.policy.accept.covers(cluster::kStreamDamaged.id, group.path());
}

// ---- streams-caught-up

// A replica in the last two samples of its server.
struct ReplicaHistory {
  const GroupReplica& now;
  const GroupReplica& previous;
};

// Returns whether the oldest message of the replica can have reached max_age. Each server expires
// messages by its own clock.
bool may_expire(const GroupReplica& replica) {
  const auto max_age = replica.stream->config.max_age;
  const auto time = base::parse_time(stream_state(replica).first_ts);
  const auto margin =
      std::clamp<base::nanoseconds>(max_age / 2, std::chrono::seconds(10), kClockMargin);
  return max_age > base::nanoseconds(0) &&
         (!time || replica.sample->jsz.now - *time + margin >= max_age);
}

// Returns whether `replica` lacks oldest messages of `other`, and their expiry does not explain it.
bool starts_later(const GroupReplica& replica, const GroupReplica& other) {
  if (stream_state(other).messages == 0 ||
      stream_state(replica).first_seq <= stream_state(other).first_seq)
    return false;
  const auto first = base::parse_time(stream_state(replica).first_ts);
  const auto other_first = base::parse_time(stream_state(other).first_ts);
  return !may_expire(other) || (first && other_first && *first - *other_first > kClockMargin);
}

bool has_shifted_sequences(const GroupReplica& replica, const GroupReplica& leader) {
  return cluster::is_shifted(replica, leader) || cluster::is_shifted(leader, replica);
}

// Returns whether the replica lacked, in an earlier sample, the oldest messages that the leader
// still has. This holds under load, too, unless consumers remove the messages.
bool lacks_oldest_messages(const ReplicaHistory& replica, const GroupReplica& leader) {
  return leader.stream->config.retention == "limits" &&
         replica.previous.sample->taken < leader.sample->requested &&
         starts_later(replica.previous, leader);
}

// Returns whether two idle replicas with the same last message differ by more than `dead` messages
// that were delivered.
bool differ_while_idle(const ReplicaHistory& one, const ReplicaHistory& other, std::uint64_t dead) {
  const auto& a = stream_state(one.now);
  const auto& b = stream_state(other.now);
  const auto is_idle = [](const nats::StreamState& now, const GroupReplica& previous) {
    return now.messages == stream_state(previous).messages &&
           now.last_seq == stream_state(previous).last_seq;
  };
  if (!is_idle(a, one.previous) || !is_idle(b, other.previous) || a.last_seq != b.last_seq ||
      may_expire(a.messages > b.messages ? one.now : other.now))
    return false;
  // The first sequence of an empty stream is 0 in 2.9 and 1 in 2.10.
  if (dead == 0) return a.messages != b.messages || (a.messages > 0 && a.first_seq != b.first_seq);
  const auto fewer = std::min(a.messages, b.messages);
  const auto more = std::max(a.messages, b.messages);
  return more - fewer > dead ||
         (fewer < more && fewer < cluster::count_undelivered(*other.now.stream));
}

// Returns whether a replica of a work queue or interest stream keeps messages that `earlier`, another
// replica, had removed before. This holds under load, too. See actions/lead_work_queues.cc.
bool keeps_removed_messages(const ReplicaHistory& replica,
                            const GroupReplica& earlier,
                            std::uint64_t dead) {
  const auto& now = stream_state(replica.now);
  const auto& previous = stream_state(replica.previous);
  if (replica.now.stream->config.retention == "limits" || now.messages == 0 ||
      earlier.sample->taken >= replica.now.sample->requested)
    return false;
  if (dead == 0)
    return previous.first_seq == now.first_seq && now.first_seq < stream_state(earlier).first_seq;
  // A dead message may be the first one on both.
  const auto removed = [](const nats::StreamState& state) {
    return state.last_seq - state.messages;
  };
  const auto progress = base::excess(removed(now), removed(previous));
  return removed(now) + progress + dead < removed(stream_state(earlier));
}

// Compares one replica of a stream with the leader.
class ReplicaComparison {
 public:
  ReplicaComparison(const GateContext& context,
                    const JetStreamContext& jetstream,
                    const RaftGroupView& stream,
                    const GroupReplica& replica)
      : context_(context),
        jetstream_(jetstream),
        stream_(stream),
        replica_(replica),
        leader_(*stream.leader()),
        previous_(find_previous_replica(jetstream, stream.stream_key(), replica.node)),
        previous_leader_(find_previous_replica(jetstream, stream.stream_key(), leader_.node)) {}

  // Under load this shows only if both servers were asked between the same two messages. So a second
  // sample decides, and not a stable period.
  std::optional<RiskyState> find_shift() const {
    if (!has_shifted_sequences(replica_, leader_)) return std::nullopt;
    const bool is_confirmed =
        previous_ && previous_leader_ && has_shifted_sequences(*previous_, *previous_leader_);
    return damage(fmt::format("has its last message at sequence {}, its leader {} at {}",
                              stream_state(replica_).last_seq,
                              leader_.node,
                              stream_state(leader_).last_seq),
                  is_confirmed ? Outlook::permanent : Outlook::may_pass);
  }

  // Returns why the replica has not caught up; empty if it has.
  std::string find_lag() const {
    const auto earlier = leader_state_before(jetstream_, stream_.stream_key(), replica_);
    if (!earlier)
      return may_be_incomplete(jetstream_, stream_.stream_key())
                 ? ""
                 : "has no earlier sample of its leader";
    if (cluster::has_reached(replica_, *earlier)) return {};
    return fmt::format("ends at sequence {}, but its leader {} was at {} before",
                       stream_state(replica_).last_seq,
                       leader_.node,
                       stream_state(*earlier).last_seq);
  }

  std::optional<RiskyState> find_difference(const std::optional<cluster::Damage>& holes) const {
    if (!previous_ || !previous_leader_) return std::nullopt;
    const bool has_hole =
        holes && holes->lacking.contains(replica_.node) != holes->lacking.contains(leader_.node);
    const ReplicaHistory replica{replica_, *previous_};
    const ReplicaHistory leader{leader_, *previous_leader_};
    const auto dead = max_dead_messages(context_, stream_);
    const bool keeps = keeps_removed_messages(replica, leader.previous, dead) ||
                       keeps_removed_messages(leader, replica.previous, dead);
    const bool differs = keeps || differ_while_idle(replica, leader, dead) ||
                         lacks_oldest_messages(replica, leader_);
    if (!has_hole && (!differs || may_keep_delivered(context_, jetstream_, stream_)))
      return std::nullopt;
    // Servers look for acknowledged messages every few minutes.
    return damage(fmt::format("has {} messages from sequence {}, its leader {} has {} from {}",
                              stream_state(replica_).messages,
                              stream_state(replica_).first_seq,
                              leader_.node,
                              stream_state(leader_).messages,
                              stream_state(leader_).first_seq),
                  keeps ? Outlook::may_pass : Outlook::lasting);
  }

 private:
  RiskyState damage(const std::string& what, Outlook outlook) const {
    return {replica_.node,
            stream_.name() + " " + what,
            "the same messages",
            outlook,
            "abort the run, and run natsctl repair; if that finds nothing, add --good " +
                base::shell_word(stream_.path() + "=SERVER")};
  }

  const GateContext& context_;
  const JetStreamContext& jetstream_;
  const RaftGroupView& stream_;
  const GroupReplica& replica_;
  const GroupReplica& leader_;
  const GroupReplica* previous_;
  const GroupReplica* previous_leader_;
};

// Only the replicas on the step's nodes must have caught up. All are compared, because that node may
// be the leader.
void compare_replicas(LimitedResults& problems,
                      const GateContext& context,
                      const JetStreamContext& jetstream,
                      const RaftGroupView& stream) {
  const auto nodes = target_nodes(context);
  const auto holes = cluster::find_damage(jetstream.samples, stream);
  for (const auto& replica : stream.replicas) {
    if (&replica == stream.leader()) continue;
    const ReplicaComparison comparison(context, jetstream, stream, replica);
    if (const auto shift = comparison.find_shift()) {
      problems.add(*shift, cluster::kStreamDamaged, stream.path());
    } else if (const auto lag = comparison.find_lag(); !lag.empty()) {
      if (std::ranges::count(nodes, replica.node, &plan::Node::name) > 0)
        problems.add({replica.node, stream.name() + " " + lag, "all messages", Outlook::may_pass},
                     cluster::kStreamDamaged,
                     stream.path());
    } else if (const auto difference = comparison.find_difference(holes)) {
      problems.add(*difference, cluster::kStreamDamaged, stream.path());
    }
  }
}

// A server that has just started does not report a stream before it has loaded it.
void check_reported(LimitedResults& problems,
                    const RaftGroupView& stream,
                    const std::string& node) {
  const auto* leader = stream.leader();
  if (!leader && stream.replica_on(node))
    problems.add(node, stream.name() + " has no leader", "a leader to compare with");
  if (leader && !stream.replica_on(node) &&
      std::ranges::count(leader->replicas(), node, &nats::RaftPeer::name) > 0)
    problems.add(node,
                 "does not report " + stream.name() + " yet",
                 "a replica; if it stays missing, check the server log: "
                 "limits, a different store_dir or different accounts");
}

std::vector<ConditionResult> streams_caught_up(const GateContext& context) {
  return check_jetstream(
      ConditionResults("streams-caught-up"),
      make_jetstream_context(context),
      "every replica has all messages of its leader",
      [&](ConditionResults& results, const JetStreamContext& jetstream) {
        LimitedResults problems(results);
        for (const auto& [key, group] : *jetstream.groups) {
          if (!group.consumer.empty() || cluster::is_known_unhealthy(context.plan, group)) continue;
          if (!may_be_incomplete(jetstream, key)) {
            for (const auto* node : target_nodes(context))
              check_reported(problems, group, node->name);
          }
          if (group.leader() && !is_accepted_as_damaged(context, group))
            compare_replicas(problems, context, jetstream, group);
        }
      });
}

// ---- no-stream-data-lost and no-consumer-state-lost

using BaselineEvaluator = std::function<void(
    LimitedResults&, const JetStreamContext&, const cluster::JetStreamBaseline&)>;

std::vector<ConditionResult> compare_with_baseline(const std::string& condition,
                                                   const GateContext& context,
                                                   const std::string& expected,
                                                   const BaselineEvaluator& evaluate) {
  return check_jetstream(ConditionResults(condition),
                         make_jetstream_context(context),
                         expected,
                         [&](ConditionResults& results, const JetStreamContext& jetstream) {
                           const auto* before = find_jetstream_baseline(context);
                           if (!before)
                             return results.unknown(
                                 "", "the state before the change is unknown", expected);
                           LimitedResults problems(results);
                           evaluate(problems, jetstream, *before);
                         });
}

// Returns the group of the baseline with this key; nullptr if it was deleted or replaced.
const RaftGroupView* find_same_group(const JetStreamContext& jetstream,
                                     const cluster::JetStreamBaseline& before,
                                     const std::string& key) {
  const auto at = jetstream.groups->find(key);
  return at == jetstream.groups->end() || at->second.created() > before.taken ? nullptr
                                                                              : &at->second;
}

// Returns whether the group is compared with its baseline, in which it had this storage. Other
// conditions report a group without a leader.
bool is_compared(const GateContext& context,
                 const std::string& key,
                 const RaftGroupView& group,
                 cluster::Storage storage) {
  return group.leader() && !is_accepted_as_damaged(context, group) &&
         !cluster::is_loss_expected(context.plan, group.path(), storage) &&
         !(storage == cluster::Storage::one_memory && is_new_in_run(context, key, group));
}

// Returns how the sequence of the stream went back; empty if it did not.
std::string find_reset(const GroupReplica& leader, const cluster::StreamBaseline& baseline) {
  const auto& now = stream_state(leader);
  if (now.last_seq < baseline.last_seq)
    return fmt::format("ended at sequence {} and now ends at {}", baseline.last_seq, now.last_seq);
  // Publishers may have filled it again. The second allows for the clocks of successive leaders.
  const auto first = base::parse_time(now.first_ts);
  if (leader.stream->config.retention == "limits" && now.messages > 0 &&
      now.first_seq <= baseline.last_seq && first && baseline.last_time > base::WallTime() &&
      *first > baseline.last_time + std::chrono::seconds(1))
    return fmt::format("has a new message at its old sequence {}", now.first_seq);
  return {};
}

// Returns how deleted messages have reappeared; empty if none have.
std::string find_reappeared(const nats::StreamState& now, const cluster::StreamBaseline& baseline) {
  if (now.messages > 0 && now.first_seq < baseline.first_seq)
    return fmt::format(
        "started at sequence {} and now starts at {}", baseline.first_seq, now.first_seq);
  const auto received = now.last_seq - baseline.last_seq;
  if (now.messages <= baseline.messages + received) return {};
  return fmt::format("had {} messages, received {} since, and now has {}",
                     baseline.messages,
                     received,
                     now.messages);
}

// See the rule discard-new in rules/rules.yaml.
void check_limit(LimitedResults& problems,
                 const RaftGroupView& stream,
                 const cluster::StreamBaseline& baseline) {
  const auto exceeds = [](std::uint64_t used, std::int64_t limit) {
    return limit > 0 && used > static_cast<std::uint64_t>(limit);
  };
  for (const auto& replica : stream.replicas) {
    const auto& state = stream_state(replica);
    const auto& config = replica.stream->config;
    const bool is_too_large =
        exceeds(state.messages, config.max_msgs) || exceeds(state.bytes, config.max_bytes);
    if (!nats::rejects_when_full(config) || !is_too_large || state.messages <= baseline.messages)
      continue;
    problems.add(
        {replica.node,
         fmt::format("{} exceeds its limit with {} messages", stream.name(), state.messages),
         "no rejected messages",
         Outlook::lasting,
         "delete its newest messages, whose publishers received an error, or raise the limit"},
        cluster::kStreamDamaged,
        stream.path());
  }
}

// Returns whether the sequence of the stream went back.
bool compare_stream(LimitedResults& problems,
                    const GateContext& context,
                    const JetStreamContext& jetstream,
                    const RaftGroupView& stream,
                    const cluster::StreamBaseline& baseline) {
  const auto& leader = *stream.leader();
  const auto add = [&](const std::string& change, const char* expected, Outlook outlook) {
    problems.add({leader.node, stream.name() + " " + change, expected, outlook},
                 cluster::kStreamDamaged,
                 stream.path());
  };
  if (const auto reset = find_reset(leader, baseline); !reset.empty()) {
    // A replica that has just started may claim the leadership for a moment.
    const auto* previous = find_previous_replica(jetstream, stream.stream_key(), leader.node);
    const bool is_confirmed = previous && previous->reported_leader() == leader.node &&
                              !find_reset(*previous, baseline).empty();
    add(reset, "its previous messages", is_confirmed ? Outlook::permanent : Outlook::may_pass);
    return true;
  }
  const auto reappeared = find_reappeared(stream_state(leader), baseline);
  if (!reappeared.empty() && max_dead_messages(context, stream) == 0 &&
      !may_keep_delivered(context, jetstream, stream))
    add(reappeared, "no deleted messages", Outlook::lasting);
  check_limit(problems, stream, baseline);
  return false;
}

// A meta group knows the streams that no server runs, and /healthz reports them. A standalone server
// that starts with an empty store is healthy. That all of its streams are gone is a sign of it even
// if applications are quick to create them again. Returns the keys of these streams.
std::set<std::string> check_standalone_stores(LimitedResults& problems,
                                              const JetStreamContext& jetstream,
                                              const cluster::JetStreamBaseline& before,
                                              const findings::Acceptances& accepted) {
  std::map<std::string, bool> has_store;  // by server
  for (const auto& [key, stream] : before.streams) {
    if (stream.standalone.empty() || stream.storage == cluster::Storage::one_memory) continue;
    auto& has = has_store[stream.standalone];
    has = has || find_same_group(jetstream, before, key) ||
          accepted.covers(cluster::kStoreLost.id, cluster::path_of(key));
  }
  std::set<std::string> gone;
  for (const auto& [key, stream] : before.streams) {
    const auto store = has_store.find(stream.standalone);
    if (store == has_store.end() || store->second || stream.storage != cluster::Storage::one_disk)
      continue;
    problems.add({stream.standalone, "stream " + key + " is gone with all others", "its store"},
                 cluster::kStoreLost,
                 cluster::path_of(key));
    gone.insert(key);
  }
  return gone;
}

// Omits the streams in `reported`, so that one loss needs one acceptance.
void check_restart(LimitedResults& problems,
                   const GateContext& context,
                   const JetStreamContext& jetstream,
                   const std::string& node,
                   const std::set<std::string>& reported) {
  const auto add = [&](const std::string& what, const std::string& path) {
    problems.add({node,
                  what,
                  "what it held before its stop",
                  Outlook::permanent,
                  "the log of " + node + " may show why; see `natsctl explain data-lost`"},
                 cluster::kDataLost,
                 path);
  };
  const auto before = context.before.find(node);
  if (before == context.before.end()) return;
  // Requests since the pause do not explain what was lost before it.
  auto known = before->second.lost;
  for (const auto& [key, what] : find_restart_losses(context, jetstream, node)) {
    if (!reported.contains(key)) add(what, cluster::path_of(key));
    known.erase(cluster::path_of(key));
  }
  for (const auto& path : known) {
    if (!context.plan.policy.accept.covers(cluster::kDataLost.id, path))
      add(path + " has lost data in the restart", path);
  }
}

std::vector<ConditionResult> no_stream_data_lost(const GateContext& context) {
  return compare_with_baseline(
      "no-stream-data-lost",
      context,
      "no stream has returned to an earlier state, and the restart has lost nothing",
      [&](LimitedResults& problems, const JetStreamContext& jetstream, const auto& before) {
        auto reported =
            check_standalone_stores(problems, jetstream, before, context.plan.policy.accept);
        for (const auto& [key, baseline] : before.streams) {
          const auto* stream = find_same_group(jetstream, before, key);
          if (stream && is_compared(context, key, *stream, baseline.storage) &&
              compare_stream(problems, context, jetstream, *stream, baseline))
            reported.insert(key);
        }
        for (const auto* node : target_nodes(context))
          check_restart(problems, context, jetstream, node->name, reported);
      });
}

std::vector<ConditionResult> no_consumer_state_lost(const GateContext& context) {
  return compare_with_baseline(
      "no-consumer-state-lost",
      context,
      "every consumer has its previous acknowledgments",
      [&](LimitedResults& problems, const JetStreamContext& jetstream, const auto& before) {
        for (const auto& [key, baseline] : before.consumers) {
          const auto at = jetstream.groups->find(key);
          if (at == jetstream.groups->end() || !at->second.leader()) continue;
          const auto& leader = *at->second.leader();
          // The floor alone may go back to one message that was given up (observed from 2.9.10 to
          // 2.10.27). The others then remain acknowledged, since they are not pending.
          const auto& consumer = *leader.consumer;
          const auto& floor = consumer.ack_floor;
          if (floor.stream_seq >= baseline.ack_floor ||
              consumer.delivered.consumer_seq >= baseline.acknowledged + consumer.num_ack_pending)
            continue;
          const auto* group = find_same_group(jetstream, before, key);
          if (!group || !is_compared(context, key, *group, baseline.storage)) continue;
          problems.add({leader.node,
                        fmt::format("{} had acknowledgments up to {} and now has them up to {}",
                                    group->name(),
                                    baseline.ack_floor,
                                    floor.stream_seq),
                        "no lost acknowledgments"},
                       cluster::kStreamDamaged,
                       group->path());
        }
      });
}

}  // namespace

std::vector<Condition> jetstream_data_conditions() {
  return {{"streams-caught-up",
           "the node's replicas have every message that their leaders had in the previous sample, "
           "and no replicas differ",
           streams_caught_up},
          {"no-stream-data-lost",
           "no stream, consumer or message disappeared in the restart, the sequence of no stream "
           "went back, and none has deleted or rejected messages",
           no_stream_data_lost},
          {"no-consumer-state-lost", "no consumer lost acknowledgments", no_consumer_state_lost}};
}

}  // namespace gates
