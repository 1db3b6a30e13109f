// SPDX-License-Identifier: Apache-2.0
#include "base/text.h"
#include "cluster/restart_risks.h"
#include "gates/jetstream_context.h"

#include <algorithm>

#include <fmt/core.h>

// Checks that JetStream data is complete: the contents of each replica, and the streams and
// consumers compared with the baseline. A leader's "current" is not sufficient: it was wrong by
// thousands of messages on 2.10.27 and 2.15.1 just after a restart. A stream that lost its only
// server may be recreated empty while all health checks succeed.
namespace gates {

namespace {

using cluster::GroupReplica;
using cluster::RaftGroupView;

constexpr auto kClockMargin = std::chrono::minutes(5);  // between servers

const nats::StreamState& stream_state(const GroupReplica& replica) {
  return replica.stream->state;
}

const GroupReplica* find_previous_replica(const JetStreamContext& jetstream,
                                          const std::string& key,
                                          const std::string& node) {
  const auto at = jetstream.before.find(key);
  return at == jetstream.before.end() ? nullptr : at->second.replica_on(node);
}

// Returns whether replica and leader differ although neither changed between the last two polls.
bool differs_while_idle(const JetStreamContext& jetstream,
                        const std::string& key,
                        const GroupReplica& replica,
                        const GroupReplica& leader) {
  const auto* previous_replica = find_previous_replica(jetstream, key, replica.node);
  const auto* previous_leader = find_previous_replica(jetstream, key, leader.node);
  const auto same = [](const GroupReplica& one, const GroupReplica& other) {
    const auto& a = stream_state(one);
    const auto& b = stream_state(other);
    // The first sequence of an empty stream is 0 in 2.9 and 1 in 2.10.
    const bool same_first = a.first_seq == b.first_seq || a.messages == 0;
    return a.messages == b.messages && same_first && a.last_seq == b.last_seq;
  };
  return previous_replica && previous_leader && same(*previous_replica, replica) &&
         same(*previous_leader, leader) && !same(replica, leader);
}

// Returns whether the message of this time, on the replica's server, can have reached max_age.
bool may_have_expired(const GroupReplica& replica, const std::string& message_time) {
  const auto max_age = replica.stream->config.max_age;
  const auto time = base::parse_time(message_time);
  const auto margin =
      std::clamp<base::nanoseconds>(max_age / 2, std::chrono::seconds(10), kClockMargin);
  return max_age > base::nanoseconds(0) &&
         (!time || replica.sample->jsz.now - *time + margin >= max_age);
}

// Returns whether the replica lacked, in an earlier sample, the oldest messages that the leader
// still has. This holds under load, too, unless consumers remove the messages.
bool lacks_oldest_messages(const JetStreamContext& jetstream,
                           const std::string& key,
                           const GroupReplica& replica,
                           const GroupReplica& leader) {
  const auto* earlier = find_previous_replica(jetstream, key, replica.node);
  const auto& expected = stream_state(leader);
  if (!earlier || earlier->sample->taken >= leader.sample->requested || expected.messages == 0 ||
      leader.stream->config.retention != "limits" ||
      stream_state(*earlier).first_seq <= expected.first_seq)
    return false;
  // Each server expires messages by its own clock.
  const auto first = base::parse_time(stream_state(*earlier).first_ts);
  const auto expected_first = base::parse_time(expected.first_ts);
  return !may_have_expired(leader, expected.first_ts) ||
         (first && expected_first && *first - *expected_first > kClockMargin);
}

// Returns whether one has a higher sequence than the other for the same last message. Replicas
// share the times of their messages, so one has stored a message that the other has rejected.
bool has_shifted_sequences(const GroupReplica& replica, const GroupReplica& leader) {
  const auto& one = stream_state(replica);
  const auto& other = stream_state(leader);
  // A stream that has not stored a message since its server's start reports a zero time.
  const bool has_time = one.last_ts >= "2000";
  return has_time && one.last_ts == other.last_ts && one.last_seq != other.last_seq;
}

// Returns whether a stream mirrors or sources this one. Servers do not list the consumer that this takes,
// and only the leader removes what it has received.
bool is_origin(const JetStreamContext& jetstream, const std::string& stream) {
  return std::ranges::any_of(jetstream.groups, [&](const auto& entry) {
    const auto* leader = entry.second.leader();
    if (!leader) return false;
    const auto& mirror = leader->stream->mirror;
    return (mirror && mirror->name == stream) ||
           std::ranges::count(leader->stream->sources, stream, &nats::SourceInfo::name) > 0;
  });
}

// Replicas of a work queue or interest stream disagree on the messages that have reached max_deliver
// (observed on 2.9.10 and 2.10.27, without an upgrade). Returns whether the stream can have such
// messages, and the replica has all that were not delivered yet.
bool may_differ_in_dead_messages(const GroupReplica& replica) {
  bool has_limit = false;
  std::uint64_t delivered = 0;
  for (const auto& consumer : replica.stream->consumer_detail) {
    has_limit = has_limit || consumer.config.max_deliver > 0;
    delivered = std::max(delivered, consumer.delivered.stream_seq);
  }
  const auto& state = stream_state(replica);
  return has_limit && replica.stream->config.retention != "limits" &&
         state.messages + delivered >= state.last_seq;
}

// Returns whether the oldest message of a work queue or interest stream stays on the replica, although
// the leader had removed it before. See actions/lead_work_queues.cc.
bool keeps_removed_messages(const JetStreamContext& jetstream,
                            const std::string& key,
                            const GroupReplica& replica,
                            const GroupReplica& earlier_leader) {
  const auto* earlier = find_previous_replica(jetstream, key, replica.node);
  const auto& state = stream_state(replica);
  return replica.stream->config.retention != "limits" && earlier && state.messages > 0 &&
         stream_state(*earlier).first_seq == state.first_seq &&
         state.first_seq < stream_state(earlier_leader).first_seq &&
         !is_origin(jetstream, replica.stream->name);
}

// Does not suggest a peer removal: if there are only as many servers as replicas, it removes the
// replica without creating another one (observed on 2.9.10 and 2.10.27: "peer remap failed").
std::string damaged_replica_hint(const RaftGroupView& group) {
  const auto replicas = group.expected_replicas();
  return fmt::format(
      "an overloaded server may need more time; otherwise it or its leader is damaged, and the one "
      "with the higher sequence may have stored rejected messages, such as duplicates; make a "
      "correct replica the leader, and recreate the others, as a user of account {0}: nats stream "
      "cluster step-down {1}, nats stream edit {1} --replicas 1, then --replicas {2}",
      group.account,
      group.stream,
      replicas);
}

void check_replica(LimitedResults& problems,
                   const JetStreamContext& jetstream,
                   const std::string& key,
                   const GroupReplica& replica) {
  const auto& group = jetstream.groups.at(key);
  const auto* leader = group.leader();
  if (!leader)
    return problems.add(replica.node, group.name() + " has no leader", "a leader to compare with");
  if (leader->node == replica.node) return;
  const auto earlier = leader_state_before(jetstream, key, replica);
  const auto last_seq = stream_state(replica).last_seq;
  if (!earlier) {
    problems.add(
        replica.node, group.name() + ": no earlier sample of its leader", "two samples to compare");
  } else if (!cluster::has_reached(replica, *earlier)) {
    problems.add(replica.node,
                 fmt::format("{} ends at sequence {}, but its leader {} was at {} before",
                             group.name(),
                             last_seq,
                             leader->node,
                             stream_state(*earlier).last_seq),
                 "all messages of its leader",
                 damaged_replica_hint(group));
  } else if (has_shifted_sequences(replica, *leader)) {
    problems.add(replica.node,
                 fmt::format("{} has its last message at sequence {}, its leader {} at {}",
                             group.name(),
                             last_seq,
                             leader->node,
                             stream_state(*leader).last_seq),
                 "the same messages",
                 damaged_replica_hint(group));
  } else if (may_differ_in_dead_messages(replica) && may_differ_in_dead_messages(*leader)) {
    return;
  } else if (keeps_removed_messages(jetstream, key, replica, *earlier)) {
    problems.add(
        replica.node,
        fmt::format("{} keeps its message {}, which its leader {} has removed",
                    group.name(),
                    stream_state(replica).first_seq,
                    leader->node),
        "the same messages",
        fmt::format(
            "as a user of account {0}, repeat `nats stream cluster step-down {1}` until {2} leads, "
            "then "
            "`nats consumer cluster step-down {1} CONSUMER` until it leads each consumer: it then "
            "removes the acknowledged messages",
            group.account,
            group.stream,
            replica.node));
  } else if (differs_while_idle(jetstream, key, replica, *leader) ||
             lacks_oldest_messages(jetstream, key, replica, *leader)) {
    problems.add(replica.node,
                 fmt::format("{} has {} messages from sequence {}, its leader {} has {} from {}",
                             group.name(),
                             stream_state(replica).messages,
                             stream_state(replica).first_seq,
                             leader->node,
                             stream_state(*leader).messages,
                             stream_state(*leader).first_seq),
                 "the same messages",
                 stream_state(replica).messages < stream_state(*leader).messages
                     ? damaged_replica_hint(group)
                     : "");
  }
}

// A server that has just started does not report a stream before it has loaded it.
bool is_expected_on(const RaftGroupView& group, const std::string& node) {
  const auto* leader = group.leader();
  if (!leader) return false;
  const auto& peers = leader->replicas();
  return std::any_of(
      peers.begin(), peers.end(), [&](const auto& peer) { return peer.name == node; });
}

std::vector<ConditionResult> streams_caught_up(const GateContext& context) {
  return check_jetstream(
      ConditionResults("streams-caught-up"),
      make_jetstream_context(context),
      "every replica has all messages of its leader",
      [&](ConditionResults& results, const JetStreamContext& jetstream) {
        LimitedResults problems(results);
        const auto nodes = target_nodes(context);
        for (const auto& [key, group] : jetstream.groups) {
          if (!group.consumer.empty() || cluster::is_known_unhealthy(context.plan, group)) continue;
          for (const auto* node : nodes) {
            if (const auto* replica = group.replica_on(node->name)) {
              check_replica(problems, jetstream, key, *replica);
            } else if (is_expected_on(group, node->name)) {
              problems.add(node->name,
                           "does not report " + group.name() + " yet",
                           "a replica; if it stays missing, check the server log: "
                           "limits, a different store_dir or different accounts");
            }
          }
        }
      });
}

// Returns whether max_msgs or max_bytes may have removed messages since the baseline.
bool may_be_full(const GroupReplica& replica,
                 const cluster::StreamBaseline& baseline,
                 std::uint64_t max_payload) {
  const auto& config = replica.stream->config;
  const auto& state = stream_state(replica);
  const auto reaches = [](std::uint64_t used, std::int64_t limit) {
    return limit > 0 && used >= static_cast<std::uint64_t>(limit);
  };
  // The last message that max_bytes has removed may have been a large one.
  return reaches(state.messages, config.max_msgs) ||
         (state.last_seq > baseline.last_seq &&
          reaches(state.bytes + 2 * max_payload, config.max_bytes));
}

// Returns the number of sequences without a message between the first and the last one.
std::uint64_t count_gaps(const auto& state) {
  const auto sequences = state.last_seq + 1 - state.first_seq;
  return state.messages == 0 ? 0 : sequences - std::min(sequences, state.messages);
}

// For a stream whose limits remove only its oldest messages. Returns which messages it lacks
// although no limit can have removed them; empty if there are none.
std::string find_loss_in_log(const GroupReplica& leader,
                             const cluster::StreamBaseline& baseline,
                             std::uint64_t max_payload) {
  const auto& now = stream_state(leader);
  const bool is_full = may_be_full(leader, baseline, max_payload);
  if (baseline.messages > 0 && !is_full && !may_have_expired(leader, baseline.first_ts)) {
    if (now.messages < baseline.messages)
      return fmt::format("had {} messages and now has {}", baseline.messages, now.messages);
    // New messages may have made up for the lost ones.
    if (now.first_seq > baseline.first_seq)
      return fmt::format(
          "started at sequence {} and now starts at {}", baseline.first_seq, now.first_seq);
  }
  if (baseline.messages > 0 && !is_full && !may_have_expired(leader, baseline.last_ts) &&
      count_gaps(baseline) == 0 && (now.messages == 0 || now.first_seq > baseline.last_seq))
    return fmt::format("no longer has its recent message {}", baseline.last_seq);
  // A mirror has the gaps of its origin.
  if (leader.stream->config.mirror.fields().empty() && count_gaps(now) > count_gaps(baseline))
    return fmt::format("lacks {} between its first and its last one",
                       base::count_of(count_gaps(now) - count_gaps(baseline), "message"));
  return {};
}

// A bucket replaces the value of a key, and marks a deleted one, so it keeps a message of each key.
std::string find_lost_keys(const GroupReplica& leader, const cluster::StreamBaseline& baseline) {
  const auto keys = stream_state(leader).num_subjects;
  if (!leader.stream->name.starts_with("KV_") || keys >= baseline.subjects) return {};
  return fmt::format("had {} and now has {}", base::count_of(baseline.subjects, "key"), keys);
}

// Returns the highest sequence that the stream's consumers can have acknowledged when `sample` of the
// stream was taken; nothing if that is unknown.
std::optional<std::uint64_t> find_last_delivered(const JetStreamContext& jetstream,
                                                 const cluster::JetStreamBaseline& before,
                                                 const std::string& stream,
                                                 const GroupReplica& sample) {
  const auto prefix = stream + " > ";
  std::uint64_t last = 0;
  for (auto at = before.consumers.lower_bound(prefix);
       at != before.consumers.end() && at->first.starts_with(prefix);
       ++at) {
    if (!jetstream.groups.contains(at->first)) return std::nullopt;
    last = std::max(last, at->second.delivered);
  }
  for (auto at = jetstream.groups.lower_bound(prefix);
       at != jetstream.groups.end() && at->first.starts_with(prefix);
       ++at) {
    const auto* leader = at->second.leader();
    if (!leader || at->second.is_ephemeral() || leader->sample->requested < sample.sample->taken)
      return std::nullopt;
    const auto& consumer = *leader->consumer;
    last = std::max({last, consumer.delivered.stream_seq, consumer.ack_floor.stream_seq});
  }
  return last;
}

// A work queue or interest stream keeps the messages that it has not delivered. `then`: an earlier
// sample, so that the consumers were asked after it.
std::string find_undelivered_loss(const GroupReplica& then,
                                  const cluster::StreamBaseline& baseline,
                                  std::uint64_t last_delivered) {
  const auto& state = stream_state(then);
  const auto& config = then.stream->config;
  if (state.last_seq < baseline.last_seq || !config.mirror.fields().empty()) return {};
  const auto delivered = last_delivered + 1 - std::min(baseline.first_seq, last_delivered + 1);
  auto expected = baseline.messages - std::min(baseline.messages, delivered);
  // An interest stream drops a new message that no consumer's filter matches.
  if (config.retention == "workqueue")
    expected += state.last_seq - std::clamp(last_delivered, baseline.last_seq, state.last_seq);
  if (state.messages >= expected) return {};
  return fmt::format("lacks {} that no consumer has received",
                     base::count_of(expected - state.messages, "message"));
}

// Returns which messages a stream lacks although neither its limits nor its consumers can have removed
// them; empty if none is known.
std::string find_loss(const JetStreamContext& jetstream,
                      const cluster::JetStreamBaseline& before,
                      const std::string& key,
                      std::uint64_t max_payload) {
  const auto& leader = *jetstream.groups.at(key).leader();
  const auto& baseline = before.streams.at(key);
  const auto& config = leader.stream->config;
  if (nats::removes_oldest_only(config)) return find_loss_in_log(leader, baseline, max_payload);
  const auto* then = find_previous_replica(jetstream, key, leader.node);
  if (!then || (config.discard != "new" && may_be_full(*then, baseline, max_payload)) ||
      config.allow_msg_ttl || may_have_expired(leader, baseline.first_ts))
    return {};
  if (config.retention == "limits") return find_lost_keys(leader, baseline);
  if (config.max_msgs_per_subject > 0 || config.allow_rollup_hdrs) return {};
  const auto delivered = find_last_delivered(jetstream, before, key, *then);
  const auto loss = delivered ? find_undelivered_loss(*then, baseline, *delivered) : "";
  return loss.empty() || is_origin(jetstream, leader.stream->name) ? "" : loss;
}

// Returns a change since the baseline that no deletion explains; empty if there is none.
std::string find_damage(const GroupReplica& leader, const cluster::StreamBaseline& baseline) {
  const auto& now = stream_state(leader);
  const bool is_comparable = !may_differ_in_dead_messages(leader);
  if (now.last_seq < baseline.last_seq)
    return fmt::format("ended at sequence {} and now ends at {}", baseline.last_seq, now.last_seq);
  if (is_comparable && now.messages > 0 && now.first_seq < baseline.first_seq) {
    return fmt::format("started at sequence {} and now starts at {}: deleted messages reappeared",
                       baseline.first_seq,
                       now.first_seq);
  }
  if (is_comparable && now.messages > baseline.messages + (now.last_seq - baseline.last_seq)) {
    return fmt::format(
        "had {} messages, received {} since, and now has {}: deleted messages reappeared",
        baseline.messages,
        now.last_seq - baseline.last_seq,
        now.messages);
  }
  return {};
}

// Returns whether the group with this key is no longer compared with its baseline.
bool is_given_up(const GateContext& context, const std::string& key, cluster::Storage storage) {
  const auto path = cluster::path_of(key);
  return cluster::is_loss_expected(context.plan, path, storage) ||
         context.plan.policy.accept.covers(cluster::kStreamDamaged.id, path);
}

bool may_be_deleted(const GateContext& context, const std::string& key) {
  return context.plan.policy.accept.covers(cluster::kDeletedMessages.id, cluster::path_of(key));
}

std::string deletion_hint(const std::string& key) {
  return "if applications delete such data, go on with " +
         findings::option_accepting(cluster::kDeletedMessages, cluster::path_of(key));
}

std::string damage_hint(const std::string& key) {
  return "when you know the cause, you can go on with " +
         findings::option_accepting(cluster::kStreamDamaged, cluster::path_of(key));
}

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

// Returns the leader's replica; nullptr if there is no leader.
const GroupReplica* find_leader(const JetStreamContext& jetstream, const std::string& key) {
  const auto at = jetstream.groups.find(key);
  return at == jetstream.groups.end() ? nullptr : at->second.leader();
}

// See the rule discard-new in rules/rules.yaml.
void check_limit(LimitedResults& problems,
                 const RaftGroupView& group,
                 const cluster::StreamBaseline& baseline) {
  const auto exceeds = [](std::uint64_t used, std::int64_t limit) {
    return limit > 0 && used > static_cast<std::uint64_t>(limit);
  };
  for (const auto& replica : group.replicas) {
    const auto& state = stream_state(replica);
    const auto& config = replica.stream->config;
    const bool is_too_large =
        exceeds(state.messages, config.max_msgs) || exceeds(state.bytes, config.max_bytes);
    if (!nats::rejects_when_full(config) || !is_too_large || state.messages <= baseline.messages)
      continue;
    problems.add(replica.node,
                 fmt::format("{} exceeds its limit with {} messages: it stores rejected ones",
                             group.name(),
                             state.messages),
                 "no more than its limit",
                 "its newest messages were rejected, and their publishers received an error; "
                 "delete them or raise the limit, or go on with " +
                     findings::option_accepting(cluster::kStreamDamaged, group.path()));
  }
}

std::uint64_t largest_max_payload(const cluster::Snapshot& samples) {
  std::int64_t largest = 1024 * 1024;  // the default
  for (const auto& [node, sample] : samples.nodes) {
    if (sample.varz) largest = std::max<std::int64_t>(largest, sample.varz->max_payload);
  }
  return static_cast<std::uint64_t>(largest);
}

std::vector<ConditionResult> no_stream_data_lost(const GateContext& context) {
  return compare_with_baseline(
      "no-stream-data-lost",
      context,
      "every stream has its previous messages",
      [&](LimitedResults& problems, const JetStreamContext& jetstream, const auto& before) {
        const auto max_payload = largest_max_payload(jetstream.samples);
        for (const auto& [key, baseline] : before.streams) {
          if (is_given_up(context, key, baseline.storage)) continue;
          const auto* leader = find_leader(jetstream, key);
          const auto add = [&, &name = key](const std::string& change, const std::string& hint) {
            problems.add(leader ? leader->node : "",
                         "stream " + name + " " + change,
                         "its previous messages",
                         hint);
          };
          if (!leader) {
            // A stream that servers still report was not deleted.
            if (!may_be_deleted(context, key) || jetstream.groups.contains(key))
              add(fmt::format("with {} messages is not available on any server", baseline.messages),
                  deletion_hint(key));
            continue;
          }
          if (const auto damage = find_damage(*leader, baseline); !damage.empty()) {
            add(damage, damage_hint(key));
          } else if (!may_be_deleted(context, key)) {
            const auto loss = find_loss(jetstream, before, key, max_payload);
            if (!loss.empty()) add(loss + ", which its limits do not explain", deletion_hint(key));
          }
          check_limit(problems, jetstream.groups.at(key), baseline);
        }
      });
}

std::vector<ConditionResult> no_consumer_state_lost(const GateContext& context) {
  return compare_with_baseline(
      "no-consumer-state-lost",
      context,
      "every consumer has its previous acknowledgments",
      [&](LimitedResults& problems, const JetStreamContext& jetstream, const auto& before) {
        for (const auto& [key, baseline] : before.consumers) {
          if (is_given_up(context, key, baseline.storage)) continue;
          const auto* leader = find_leader(jetstream, key);
          if (!leader) {
            if (!baseline.is_ephemeral &&
                (!may_be_deleted(context, key) || jetstream.groups.contains(key)))
              problems.add("",
                           "consumer " + key + " is not available on any server",
                           "the consumer",
                           deletion_hint(key));
          } else if (leader->consumer->ack_floor.stream_seq < baseline.ack_floor) {
            problems.add(
                leader->node,
                fmt::format("consumer {} had acknowledgments up to {} and now has them up to {}",
                            key,
                            baseline.ack_floor,
                            leader->consumer->ack_floor.stream_seq),
                "no lost acknowledgments",
                damage_hint(key));
          }
        }
      });
}

}  // namespace

std::vector<Condition> jetstream_data_conditions() {
  return {{"streams-caught-up",
           "the node's replicas have every message that their leaders had in the previous sample",
           streams_caught_up},
          {"no-stream-data-lost",
           "no stream lost messages, and none has deleted or rejected ones",
           no_stream_data_lost},
          {"no-consumer-state-lost",
           "every durable consumer exists, and no consumer lost acknowledgments",
           no_consumer_state_lost}};
}

}  // namespace gates
