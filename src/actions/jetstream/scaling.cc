// SPDX-License-Identifier: Apache-2.0
#include "actions/jetstream/scaling.h"

#include "actions/jetstream/health_checks.h"
#include "actions/jetstream/meta_snapshot.h"
#include "actions/jetstream/replica_conflicts.h"
#include "actions/jetstream/replica_readings.h"
#include "actions/jetstream/replicas.h"
#include "cluster/replication.h"
#include "cluster/scaling_facts.h"
#include "gates/condition.h"
#include "playbook/forecast.h"

#include <algorithm>
#include <array>
#include <map>

// An upgrade scales groups up to keep them online during restarts. A repair scales a stream down to
// its good replica, so that the other replicas are rebuilt from it. Scaling down keeps the leader's
// replica and deletes others, which determines the order in restore_groups():
//
// 1. Forget groups that someone else has deleted, recreated or scaled, to preserve their change.
// 2. Compare the replicas, while the extra copies still exist. After a crash, compare their messages.
// 3. Move leaders back to their original servers, so that the data ends up where it started.
// 4. Check that mirrors and sources still receive messages. The fix for a stall is an election,
//    which needs more than one replica.
// 5. Wait until the replicas are current, restore the counts, and persist them.
//
// A group whose count was not restored stays in Context::scaled, so a resumed run can retry it.
namespace actions {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

// A server rejects or ignores requests during an election, which takes up to nine seconds.
constexpr auto kScaleRequestTimeout = std::chrono::seconds(10);

using Count = int ScaledGroup::*;  // the target count: `replicas` or `scaled_to`

// Returns whether the group's stream is the original, not one recreated under the same name. A
// consumer's own creation time cannot be used, because scaling changes it.
bool is_original(const ScaledGroup& original,
                 const cluster::RaftGroupView& group,
                 const cluster::RaftGroups& groups) {
  return groups.at(group.stream_key()).created() <= original.recorded;
}

// Returns whether to scale the group to `count`. An upgrade preserves a count that someone else has
// changed. A repair may scale a stream down only while the good replica is the leader.
Result<bool> may_scale(const ScaledGroup& original, Count count, const base::Json& info) {
  const auto replicas = info["config"]["num_replicas"].integer();
  if (replicas == original.*count) return false;
  if (count == &ScaledGroup::replicas) return replicas == original.scaled_to;
  if (original.scaled_to > 1) return replicas == original.replicas;
  if (info["cluster"]["leader"].text() == original.leader) return true;
  return Error(ErrorCode::invalid, original.leader + " is no longer the leader");
}

// Groups `keys` by the server whose health checks the change must avoid, or else under "". A repair
// avoids them when it scales down too, so that it fails before it has removed replicas.
std::map<std::string, GroupKeys> split_by_exposed_server(const Context& context,
                                                         const GroupKeys& keys,
                                                         Count count) {
  const auto now = context.poller.cached();
  const auto groups = cluster::shared_raft_groups(now);
  // That is all that natsctl selects by itself on these versions.
  const bool is_erased_anyway = context.step.type().effect == playbook::Effect::adds_replicas &&
                                !context.plan.policy.jetstream.keep_online;
  std::map<std::string, GroupKeys> batches;
  for (const auto& key : keys) {
    const auto& original = context.scaled.at(key);
    const bool grows = count == &ScaledGroup::scaled_to && original.replicas == 1;
    const bool is_exposed = !is_erased_anyway && (grows || original.scaled_to == 1) &&
                            groups->contains(key) &&
                            groups->at(key).expected_replicas() != original.*count &&
                            is_exposed_to_health_checks(now, groups->at(key), original.leader);
    batches[is_exposed ? original.leader : ""].insert(key);
  }
  return batches;
}

Result<Failures> set_replica_counts(Context& context,
                                    const GroupKeys& keys,
                                    Count count,
                                    base::nanoseconds timeout) {
  const auto scale = [&](const Round& round, const cluster::RaftGroupView& group) -> Result<void> {
    const auto& original = context.scaled.at(group.key());
    if (!is_original(original, group, *round.jetstream.groups)) return {};
    // Without access, a stream of the same name in another account might respond.
    TRY(round.access.check(group));
    const auto info = TRY(round.access.verified_info(group));
    if (!TRY(may_scale(original, count, info))) return {};
    return TRY(round.access.api(group))->set_replicas(group, info["config"], original.*count);
  };

  const bool is_restore = count == &ScaledGroup::replicas;
  const bool grows_streams = std::ranges::any_of(keys, [&](const auto& key) {
    const auto& original = context.scaled.at(key);
    return original.group.consumer.empty() && original.has_grown() != is_restore;
  });
  const cluster::Poller::ScalingGuard guard(context.poller);
  Failures failures;
  for (const auto& [node, batch] : split_by_exposed_server(context, keys, count)) {
    const auto gap = node.empty() ? Result<void>() : wait_for_gap_in_health_checks(context, node);
    if (!gap) {
      TRY(base::check_canceled());
      for (const auto& key : batch)
        failures[key] = gap.error().what;
      continue;
    }
    failures.merge(
        TRY(retry_for_groups(context,
                             {is_restore ? "restoring replicas" : "changing replica counts",
                              grows_streams ? Concurrency::scale_ups : Concurrency::requests},
                             batch,
                             kScaleRequestTimeout,
                             scale)));
  }
  failures.merge(TRY(wait_for_replicas(context, without_failed(context, keys, failures), timeout)));
  return failures;
}

// Splits `keys` into three phases: consumers that shrink, streams, and the remaining consumers. A
// consumer cannot have more replicas than its stream. Consumers of work queue and interest streams
// cannot have fewer either, so they always come last.
std::array<GroupKeys, 3> split_into_phases(const Context& context,
                                           const GroupKeys& keys,
                                           const cluster::Snapshot& now,
                                           Count count) {
  GroupKeys first;
  GroupKeys streams;
  GroupKeys last;
  for (const auto& [key, group] : cluster::raft_groups(now)) {
    if (!keys.contains(key)) continue;
    const bool shrinks = context.scaled.at(key).*count <= group.expected_replicas();
    const bool is_first = shrinks && group.replicas.front().stream->config.retention == "limits";
    auto& consumers = is_first ? first : last;
    (group.consumer.empty() ? streams : consumers).insert(key);
  }
  return {first, streams, last};
}

plan::Replication estimate_restore_size(const Context& context, const cluster::Snapshot& now) {
  plan::Replication copied;
  for (const auto& [key, group] : cluster::raft_groups(now)) {
    const auto at = context.scaled.find(key);
    if (at == context.scaled.end() || at->second.has_grown() || !group.consumer.empty()) continue;
    copied.disk += group.replicas.front().stream->state.bytes *
                   static_cast<std::uint64_t>(at->second.replicas - at->second.scaled_to);
  }
  return copied;
}

// Forgets the groups that others have deleted, replaced or scaled.
void forget_changed_groups(Context& context, const cluster::Snapshot& now) {
  const auto groups = cluster::raft_groups(now);
  GroupKeys changed;
  for (const auto& key : keys_of(context.scaled)) {
    const auto at = groups.find(key);
    if (at != groups.end() && is_original(context.scaled.at(key), at->second, groups)) {
      const auto replicas = at->second.expected_replicas();
      const auto& original = context.scaled.at(key);
      if (replicas == original.scaled_to || replicas == original.replicas) continue;
    }
    changed.insert(key);
    context.scaled.erase(key);
  }
  if (!changed.empty())
    context.add_note("deleted, replaced or scaled by someone else: " + name_groups(changed));
}

// Replicas on a stopped member cannot become current, so an abort fails early instead of waiting.
Result<void> check_no_member_is_down(Context& context) {
  const auto now = context.poller.fetch(cluster::Freshness::health());
  for (const auto& node : context.plan.nodes) {
    const auto* sample = now.find(node.name);
    if (sample != nullptr && sample->is_port_closed())
      return Error(ErrorCode::refused, node.name + " is down");
  }
  return {};
}

// Compares the replicas of scaled-up streams before scaling down deletes the added ones.
Result<Failures> compare_grown_streams(Context& context, const GroupKeys& keys) {
  std::map<std::string, std::string> survivors;
  for (const auto& key : keys) {
    const auto& original = context.scaled.at(key);
    if (original.has_grown() && original.group.consumer.empty()) survivors[key] = original.leader;
  }
  auto damaged = TRY(find_differing_streams(context, survivors, gates::kGracePeriod));
  auto failures = TRY(find_conflicting_streams(context, keys_of(survivors), damaged));
  failures.merge(damaged);
  return failures;
}

// Removes the groups from `keys` that would end up on another server than their original one, and
// those that belong to the same scaled stream.
Result<void> omit_moved_groups(Context& context, GroupKeys& keys) {
  const auto now = TRY(poll_all_streams(context));
  GroupKeys moved;
  for (const auto& [key, group] : cluster::raft_groups(now)) {
    const auto scaled = keys.contains(group.stream_key()) ? group.stream_key() : key;
    if (keys.contains(key) &&
        (!group.leader() || group.leader()->node != context.scaled.at(scaled).leader))
      moved.insert(scaled);
  }
  std::erase_if(keys, [&](const auto& key) {
    return moved.contains(key) || moved.contains(context.scaled.at(key).group.stream_key());
  });
  return {};
}

}  // namespace

// Scaling down drops in-flight messages, but the leader keeps counting them until it has stored the
// same number of new ones. If the stream is scaled up before then, the leader resets its Raft state
// during the copy, and no replica can become the leader. Most publishers retry after five seconds.
// Source: nats-server server/jetstream_cluster.go, `clseq` in processClusteredInboundMsg. With a
// busy publisher, 2.10.27 reset 11 of 20 streams that were scaled up after 0.3 s, and none of 20
// after 10 s.
Result<void> wait_for_publishers(Context& context) {
  const base::Wait wait{"waiting for publishers to retry unacked messages", kPublisherRetryTime};
  TRY(context.wait_until(wait, [] { return false; }));
  return {};
}

ScaledGroup original_state_of(const cluster::RaftGroupView& group) {
  const auto& replica = group.leader() ? *group.leader() : group.replicas.front();
  return {.group = {group.domain, group.account, group.stream, group.consumer, {}},
          .recorded = std::max(replica.sample->jsz.now, group.created()),
          .replicas = replica.expected_replicas(),
          .leader = replica.node,
          .last_sequence = group.consumer.empty() ? replica.stream->state.last_seq : 0};
}

GroupKeys without_failed(const Context& context, GroupKeys keys, const Failures& failures) {
  std::erase_if(keys, [&](const auto& key) {
    return failures.contains(key) || failures.contains(context.scaled.at(key).group.stream_key());
  });
  return keys;
}

base::nanoseconds copy_timeout(const Context& context, const plan::Replication& copied) {
  constexpr int kMargin = 10;  // times the forecast
  return context.plan.policy.gates.timeout + kMargin * playbook::copy_time(copied);
}

Result<Failures> scale_groups(Context& context, const GroupKeys& keys, base::nanoseconds timeout) {
  Failures failures;
  if (keys.empty()) return failures;
  const auto count = &ScaledGroup::scaled_to;
  const auto now = TRY(poll_all_streams(context));
  for (const auto& some : split_into_phases(context, keys, now, count))
    failures.merge(
        TRY(set_replica_counts(context, without_failed(context, some, failures), count, timeout)));
  return failures;
}

// With two or more replicas in both states, no server can lead without a vote.
//
// The new replicas need a snapshot too: up to 2.12.2, a server that crashes forgets a stream that was
// both created and updated since its last snapshot (nats-server commit bb161ea17; seen with 2.11.17).
// That loses no messages, so only a missing snapshot on the original server counts as a failure.
Result<Failures> persist_replica_counts(Context& context,
                                        const GroupKeys& keys,
                                        base::nanoseconds timeout) {
  const auto now = context.poller.cached();
  const auto groups = cluster::raft_groups(now);
  std::map<std::string, std::string> node_by_key;
  std::set<std::string> nodes;
  for (const auto& key : keys) {
    const auto& original = context.scaled.at(key);
    if (std::min(original.replicas, original.scaled_to) > 1 || !groups.contains(key)) continue;
    const auto& replicas = groups.at(key).replicas;
    node_by_key[key] = replicas.size() == 1 ? replicas.front().node : original.leader;
    nodes.insert(node_by_key[key]);
    for (const auto& replica : replicas)
      nodes.insert(replica.node);
  }

  const auto unconfirmed = TRY(take_meta_snapshots(context, std::move(nodes), timeout));
  Failures failures;
  for (const auto& [key, node] : node_by_key) {
    if (unconfirmed.contains(node)) failures[key] = node + " has taken no meta group snapshot";
  }
  return failures;
}

// Without this step, most groups would end up on the server that was restarted first. Consumers
// follow their stream. If the stream was not scaled, an active consumer moves only if
// rebalance_leaders is set, because another election would interrupt its clients again.
Result<Failures> return_leaders(Context& context,
                                const GroupKeys& keys,
                                const cluster::Snapshot& now) {
  std::map<std::string, std::string> node_by_key;
  for (const auto& [key, group] : cluster::raft_groups(now)) {
    const bool stays = !context.plan.policy.jetstream.rebalance_leaders && group.leader() &&
                       cluster::is_in_use(group);
    if (keys.contains(group.stream_key())) {
      node_by_key[key] = context.scaled.at(group.stream_key()).leader;
    } else if (keys.contains(key) && !stays) {
      node_by_key[key] = context.scaled.at(key).leader;
    }
  }
  return transfer_leaders(context, node_by_key);
}

Result<Failures> restore_replica_counts(Context& context,
                                        const GroupKeys& keys,
                                        const cluster::Snapshot& now,
                                        Failures failures) {
  const auto timeout = copy_timeout(context, estimate_restore_size(context, now));
  for (const auto& some : split_into_phases(context, keys, now, &ScaledGroup::replicas)) {
    // Scaling a stream down also drops its consumers' replicas, so skip it if a consumer failed.
    for (const auto& [key, reason] : Failures(failures)) {
      const auto stream = context.scaled.at(key).group.stream_key();
      if (keys.contains(stream) && context.scaled.at(stream).has_grown())
        failures.emplace(stream, "one of its consumers could not be scaled down");
    }
    failures.merge(TRY(set_replica_counts(
        context, without_failed(context, some, failures), &ScaledGroup::replicas, timeout)));
  }

  const auto restored = without_failed(context, keys, failures);
  if (!restored.empty()) context.add_note("replica count restored: " + name_groups(restored));
  // No restart of their server follows, so waiting for a periodic snapshot would gain nothing.
  auto unsafe = TRY(persist_replica_counts(context, restored, {}));
  // Only a crash after scaling up, as in a repair, is known to lose messages.
  std::erase_if(unsafe, [&](const auto& one) { return context.scaled.at(one.first).has_grown(); });
  note_failures(context, kNotCrashSafe, unsafe);
  std::erase_if(context.scaled, [&](const auto& one) { return restored.contains(one.first); });
  TRY(context.run.record_scaled(context.scaled));
  return failures;
}

Result<Failures> restore_groups(Context& context, GroupKeys keys, IfMoved if_moved) {
  if (keys.empty()) return Failures();
  if (context.step.is_undo()) TRY(check_no_member_is_down(context));
  if (has_shrunk(context.scaled)) TRY(wait_for_publishers(context));
  const auto now = TRY(poll_all_streams(context));
  if (auto obstacle = rules::find_scaling_obstacle(cluster::scaling_in(now)); !obstacle.empty())
    return Error(ErrorCode::refused, std::move(obstacle));

  forget_changed_groups(context, now);
  std::erase_if(keys, [&](const auto& key) { return !context.scaled.contains(key); });
  auto failures = TRY(compare_grown_streams(context, keys));
  const auto remaining = [&] { return without_failed(context, keys, failures); };

  note_failures(context,
                "could not move the leader back to the original server",
                TRY(return_leaders(context, remaining(), now)));
  failures.merge(TRY(restart_stalled_sources(context, remaining())));
  if (if_moved == IfMoved::keep_scaled) TRY(omit_moved_groups(context, keys));

  auto grown = remaining();
  std::erase_if(grown, [&](const auto& key) { return !context.scaled.at(key).has_grown(); });
  auto shrunk = remaining();
  std::erase_if(shrunk, [&](const auto& key) { return grown.contains(key); });
  failures.merge(TRY(wait_for_replicas(context, grown, context.plan.policy.gates.timeout)));
  failures = TRY(restore_replica_counts(context, keys, now, failures));
  failures.merge(TRY(restart_stalled_sources(context, shrunk)));
  return failures;
}

Result<Failures> restore_groups(Context& context) {
  return restore_groups(context, keys_of(context.scaled), IfMoved::restore);
}

}  // namespace actions
