// SPDX-License-Identifier: Apache-2.0
#include "base/shell.h"
#include "cluster/data_loss.h"
#include "cluster/replica_comparison.h"
#include "cluster/restart_risks.h"
#include "gates/jetstream_context.h"
#include "gates/restart_losses.h"

#include <algorithm>
#include <set>

#include <fmt/core.h>

// Checks that no JetStream data was lost. Health checks cannot show this: a stream that lost its
// only server may be recreated empty while all of them pass. Neither can the leader's "current"
// flag, which was wrong by thousands of messages just after a restart on 2.10.27 and 2.15.1.
//
// Applications delete, purge and recreate streams and consumers during a run, so a changed message
// count proves nothing either. The conditions use three comparisons instead:
//
// - Between the replicas of a stream (cluster/replica_comparison.h), to find one that has diverged.
// - Between the leader and the baseline, to find a sequence or ack floor that has decreased. This
//   works even if all replicas agree, or if there is only one.
// - Between the states just before and after a restart (restart_losses.h), to find data that has
//   disappeared although no application deleted it.
namespace gates {

namespace {

using cluster::GroupReplica;
using cluster::RaftGroupView;
using Persistence = RiskyState::Persistence;

const nats::StreamState& stream_state(const GroupReplica& replica) {
  return replica.stream->state;
}

const GroupReplica* find_previous_replica(const JetStreamContext& jetstream,
                                          const std::string& key,
                                          const std::string& node) {
  const auto at = jetstream.before->find(key);
  return at == jetstream.before->end() ? nullptr : at->second.replica_on(node);
}

cluster::ComparisonContext comparison_context_of(const GateContext& context) {
  return {&context.plan.policy.accept, &context.before};
}

bool is_accepted_as_damaged(const GateContext& context, const RaftGroupView& group) {
  return context.plan.policy.accept.covers(cluster::kStreamDamaged.id, group.path());
}

// ---- streams-caught-up

// Returns why the replica has not caught up with its leader; empty if it has.
std::string find_lag(const JetStreamContext& jetstream,
                     const RaftGroupView& stream,
                     const GroupReplica& replica) {
  const auto earlier = leader_state_before(jetstream, stream.stream_key(), replica);
  if (!earlier)
    return may_be_incomplete(jetstream, stream.stream_key())
               ? ""
               : "cannot be compared with its leader yet";
  if (cluster::has_reached(replica, *earlier)) return {};
  return fmt::format("ends at sequence {}, but its leader {} had already reached {}",
                     stream_state(replica).last_seq,
                     stream.leader()->node,
                     stream_state(*earlier).last_seq);
}

// Reports lagging and diverged replicas. Lag counts only on the step's nodes, or if the replica has
// stalled. Contents are compared on all replicas, because the step's node may be the leader.
void add_replica_differences(LimitedResults& problems,
                             const GateContext& context,
                             const JetStreamContext& jetstream,
                             const RaftGroupView& stream) {
  const auto compared = cluster::compare_replicas(
      jetstream.samples, *jetstream.groups, stream, comparison_context_of(context));
  const auto damage = compared.damage.value_or(cluster::Damage());
  const auto add = [&](const std::string& node, const std::string& what, Persistence persistence) {
    problems.add({node,
                  stream.name() + " " + what,
                  "the same messages",
                  persistence,
                  "repair the stream, then resume; if natsctl repair finds nothing, add --good " +
                      base::shell_word(stream.path() + "=SERVER")},
                 cluster::kStreamDamaged,
                 stream.path());
  };

  for (const auto& [node, what] : compared.unsettled)
    add(node, what, damage.is_shifted ? Persistence::permanent : Persistence::transient);
  if (damage.is_shifted) return;

  const auto nodes = target_nodes(context);
  const auto& leader = *stream.leader();
  for (const auto& replica : stream.replicas) {
    if (&replica == &leader) continue;
    if (const auto lag = find_lag(jetstream, stream, replica); !lag.empty()) {
      const bool is_awaited = std::ranges::count(nodes, replica.node, &plan::Node::name) > 0 ||
                              damage.truncated.contains(replica.node);
      if (is_awaited && !cluster::is_known_unhealthy(context.plan, stream))
        problems.add(
            {replica.node, stream.name() + " " + lag, "all messages", Persistence::transient},
            cluster::kStreamDamaged,
            stream.path());
    } else if (damage.lacking.contains(replica.node) || damage.lacking.contains(leader.node)) {
      add(replica.node,
          fmt::format(
              "has {} messages starting at sequence {}, but its leader {} has {} starting at {}",
              stream_state(replica).messages,
              stream_state(replica).first_seq,
              leader.node,
              stream_state(leader).messages,
              stream_state(leader).first_seq),
          Persistence::lasting);
    }
  }
}

// Checks that the node reports its replica. A starting server omits streams it has not loaded yet.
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
                 "a replica on this server; if none appears, check the server log for exceeded "
                 "limits, a changed store_dir or changed accounts");
}

std::vector<ConditionResult> streams_caught_up(const GateContext& context) {
  return check_jetstream(ConditionResults("streams-caught-up"),
                         make_jetstream_context(context),
                         "every replica has caught up with its leader",
                         [&](ConditionResults& results, const JetStreamContext& jetstream) {
                           LimitedResults problems(results);
                           for (const auto& [key, group] : *jetstream.groups) {
                             if (!group.consumer.empty()) continue;
                             // Even if one replica is missing, the others must match.
                             if (!may_be_incomplete(jetstream, key) &&
                                 !cluster::is_known_unhealthy(context.plan, group)) {
                               for (const auto* node : target_nodes(context))
                                 check_reported(problems, group, node->name);
                             }
                             if (group.leader() && !is_accepted_as_damaged(context, group))
                               add_replica_differences(problems, context, jetstream, group);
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

// Returns the current state of a baseline group, or nullptr if it was deleted or recreated.
const RaftGroupView* find_same_group(const JetStreamContext& jetstream,
                                     const cluster::JetStreamBaseline& before,
                                     const std::string& key) {
  const auto at = jetstream.groups->find(key);
  return at == jetstream.groups->end() || at->second.created() > before.taken ? nullptr
                                                                              : &at->second;
}

// Returns whether to compare the group with its baseline. `storage` is its storage in the baseline.
// Leaderless groups are skipped, because other conditions report them.
bool should_compare_with_baseline(const GateContext& context,
                                  const std::string& key,
                                  const RaftGroupView& group,
                                  cluster::Storage storage) {
  return group.leader() && !is_accepted_as_damaged(context, group) &&
         !cluster::is_loss_expected(context.plan, group.path(), storage) &&
         !(storage == cluster::Storage::one_memory &&
           cluster::is_new_since(context.before, key, group));
}

// Describes how the stream's sequence was reset. Returns an empty string if it was not.
std::string find_reset(const GroupReplica& leader, const cluster::StreamBaseline& baseline) {
  const auto& now = stream_state(leader);
  if (now.last_seq < baseline.last_seq)
    return fmt::format("ended at sequence {} and now ends at {}", baseline.last_seq, now.last_seq);
  // Publishers may have refilled a reset stream, so also look for an old sequence with a new
  // timestamp. Allow one second of clock skew between successive leaders.
  const auto first = base::parse_time(now.first_ts);
  if (leader.stream->config.retention == "limits" && now.messages > 0 &&
      now.first_seq <= baseline.last_seq && first && baseline.last_time > base::WallTime() &&
      *first > baseline.last_time + std::chrono::seconds(1))
    return fmt::format("has reused sequence {} for a new message", now.first_seq);
  return {};
}

// Describes the evidence that deleted messages have reappeared, or returns an empty string.
std::string find_reappeared(const nats::StreamState& now, const cluster::StreamBaseline& baseline) {
  if (now.messages > 0 && now.first_seq < baseline.first_seq)
    return fmt::format(
        "started at sequence {} and now starts at {}", baseline.first_seq, now.first_seq);
  const auto received = now.last_seq - baseline.last_seq;
  if (now.messages <= baseline.messages + received) return {};
  return fmt::format("had {} messages and has received only {} more, but now has {}",
                     baseline.messages,
                     received,
                     now.messages);
}

// Reports replicas that stored rejected messages. See the discard-new rule in rules/rules.yaml.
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
         Persistence::lasting,
         "delete the newest messages (they were stored even though the publish failed), or raise "
         "the stream limit"},
        cluster::kStreamDamaged,
        stream.path());
  }
}

// Compares the stream with its baseline, and returns whether its sequence was reset.
bool compare_stream(LimitedResults& problems,
                    const GateContext& context,
                    const JetStreamContext& jetstream,
                    const RaftGroupView& stream,
                    const cluster::StreamBaseline& baseline) {
  const auto& leader = *stream.leader();
  const auto add = [&](const std::string& change, const char* expected, Persistence persistence) {
    problems.add({leader.node, stream.name() + " " + change, expected, persistence},
                 cluster::kStreamDamaged,
                 stream.path());
  };

  if (const auto reset = find_reset(leader, baseline); !reset.empty()) {
    // Require two samples, because a replica that has just started may briefly claim leadership.
    const auto* previous = find_previous_replica(jetstream, stream.stream_key(), leader.node);
    const bool is_confirmed = previous && previous->reported_leader() == leader.node &&
                              !find_reset(*previous, baseline).empty();
    add(reset,
        "its previous messages",
        is_confirmed ? Persistence::permanent : Persistence::transient);
    return true;
  }

  const auto reappeared = find_reappeared(stream_state(leader), baseline);
  if (!reappeared.empty() && !cluster::may_keep_removed_messages(
                                 *jetstream.groups, stream, comparison_context_of(context)))
    add(reappeared, "deleted messages to stay deleted", Persistence::lasting);
  check_limit(problems, stream, baseline);
  return false;
}

// Detects standalone servers that started with an empty store, and returns the keys of their lost
// streams. Unlike a clustered server, such a server passes /healthz. The symptom is that all of its
// streams are missing or have been recreated.
std::set<std::string> check_standalone_stores(LimitedResults& problems,
                                              const JetStreamContext& jetstream,
                                              const cluster::JetStreamBaseline& before,
                                              const findings::Acceptances& accepted) {
  std::map<std::string, bool> has_store;  // by server
  for (const auto& [key, stream] : before.streams) {
    if (stream.standalone.empty() || stream.storage == cluster::Storage::one_memory) continue;
    auto& has = has_store[stream.standalone];
    has = has || find_same_group(jetstream, before, key) ||
          accepted.covers(cluster::kStoreNotPersistent.id, cluster::path_of(key));
  }

  std::set<std::string> gone;
  for (const auto& [key, stream] : before.streams) {
    const auto store = has_store.find(stream.standalone);
    if (store == has_store.end() || store->second || stream.storage != cluster::Storage::one_disk)
      continue;
    problems.add(
        {stream.standalone, "stream " + key + " and all other streams are gone", "an intact store"},
        cluster::kStoreNotPersistent,
        cluster::path_of(key));
    gone.insert(key);
  }
  return gone;
}

// Reports data lost in the node's restart. Skips the streams in `reported`, so that the operator
// does not have to accept the same loss twice.
void check_restart(LimitedResults& problems,
                   const GateContext& context,
                   const JetStreamContext& jetstream,
                   const std::string& node,
                   const std::set<std::string>& reported) {
  const auto add = [&](const RestartLoss& loss, const std::string& path) {
    const auto& risk =
        loss.kind == RestartLoss::Kind::replica ? cluster::kStreamDamaged : cluster::kDataLost;
    problems.add(
        {node,
         loss.kind == RestartLoss::Kind::missing
             ? fmt::format("{}, and {}", loss.what, cluster::kCauseUnknown)
             : loss.what,
         loss.kind == RestartLoss::Kind::missing ? "" : "no data loss",
         loss.is_final ? Persistence::permanent : Persistence::transient,
         fmt::format("check the server log on {} and see `natsctl explain {}`", node, risk.id)},
        risk,
        path);
  };

  const auto before = context.before.find(node);
  if (before == context.before.end()) return;
  // Keep reporting losses found before the run paused. Later API requests cannot explain them.
  auto known = before->second.lost;
  const auto losses = find_restart_losses(context, jetstream, node);
  for (const auto& loss : losses)
    known.erase(cluster::path_of(loss.key));
  for (const auto& path : known) {
    if (!context.plan.policy.accept.covers(cluster::kDataLost.id, path))
      add({{}, path + " has been missing data since the restart", RestartLoss::Kind::missing},
          path);
  }

  for (const auto& loss : losses) {
    if (!reported.contains(loss.key)) add(loss, cluster::path_of(loss.key));
  }
}

std::vector<ConditionResult> no_stream_data_lost(const GateContext& context) {
  return compare_with_baseline(
      "no-stream-data-lost",
      context,
      "no stream reverted to an earlier state or lost data during the restart",
      [&](LimitedResults& problems, const JetStreamContext& jetstream, const auto& before) {
        auto reported =
            check_standalone_stores(problems, jetstream, before, context.plan.policy.accept);
        for (const auto& [key, baseline] : before.streams) {
          const auto* stream = find_same_group(jetstream, before, key);
          if (stream && should_compare_with_baseline(context, key, *stream, baseline.storage) &&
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
      "no consumer has lost acks",
      [&](LimitedResults& problems, const JetStreamContext& jetstream, const auto& before) {
        for (const auto& [key, baseline] : before.consumers) {
          const auto at = jetstream.groups->find(key);
          if (at == jetstream.groups->end() || !at->second.leader()) continue;
          const auto& leader = *at->second.leader();

          // A lower ack floor alone is not a loss: it may drop to a message whose delivery was
          // abandoned (observed from 2.9.10 to 2.10.27). Messages that are not pending stay acked.
          const auto& consumer = *leader.consumer;
          const auto& floor = consumer.ack_floor;
          if (floor.stream_seq >= baseline.ack_floor ||
              consumer.delivered.consumer_seq >= baseline.acknowledged + consumer.num_ack_pending)
            continue;

          const auto* group = find_same_group(jetstream, before, key);
          if (!group || !should_compare_with_baseline(context, key, *group, baseline.storage))
            continue;
          problems.add({leader.node,
                        fmt::format("the ack floor of {} dropped from {} to {}",
                                    group->name(),
                                    baseline.ack_floor,
                                    floor.stream_seq),
                        "no lost acks"},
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
           "no stream, consumer or message disappeared during the restart, no stream sequence "
           "decreased, and no deleted or rejected messages appeared",
           no_stream_data_lost},
          {"no-consumer-state-lost", "no consumer lost acks", no_consumer_state_lost}};
}

}  // namespace gates
