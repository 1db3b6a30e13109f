// SPDX-License-Identifier: Apache-2.0
#include "actions/keep_online.h"

#include "actions/action_factories.h"
#include "actions/common/manual_commands.h"
#include "actions/jetstream/meta_snapshot.h"
#include "actions/jetstream/replica_conflicts.h"
#include "actions/jetstream/replicas.h"
#include "actions/jetstream/scaling.h"
#include "actions/jetstream/scaling_turn.h"
#include "cluster/damage.h"
#include "cluster/io/compare_streams.h"
#include "cluster/replication.h"
#include "cluster/restart_risks.h"
#include "cluster/scaling_budget.h"
#include "cluster/scaling_facts.h"
#include "config/group_limits.h"
#include "rules/behavior.h"

#include <algorithm>
#include <map>

#include <fmt/core.h>

// add-replicas and restore-replicas: scale R1 and R2 streams and consumers to R3 while their servers
// restart. cluster/replication.h selects them, and scaling_turn.h those of a server's own step.
namespace actions {

namespace {

using base::Json;
using base::Result;
using cluster::kOnlineReplicas;

constexpr const char* kNotOnline = "not kept online";
constexpr const char* kIncompleteCopy = "a new replica is missing messages";
constexpr const char* kNotRestored = "replica count not restored";
constexpr auto kCopyTimeout =
    std::chrono::seconds(5);  // a copy that is current may still be writing

const findings::Kind kScalingReset(
    {.id = "scaling-reset",
     .severity = findings::Severity::note,
     .why = "Someone removed the replicas that were to keep it online.",
     .explanation = "An application that creates or updates its stream at startup resets the "
                    "replica count. natsctl then scales the stream up again before its server "
                    "stops. At the end of the run, the stream stays on that server."});

// ---- restore-replicas

// Groups that remain in context.scaled are listed in the run summary.
Result<void> try_restore_replicas(Context& context) {
  // The rest of an upgrade with --only, or its rollback, could not add the replicas again.
  if (!context.plan.only.empty() && !context.step.is_undo() &&
      !cluster::find_obstacle_of_mix(context.poller.fetch()).empty()) {
    context.add_note("kept until the last server is upgraded");
    return {};
  }
  const auto restore = [&] {
    return is_partial_restore(context)
               ? restore_groups(context, groups_to_restore(context), IfMoved::keep_scaled)
               : restore_groups(context);
  };
  return run_best_effort(context, {.failure = kNotRestored, .attempt = restore});
}

Result<ActionStatus> has_nothing_to_restore(Context& context) {
  return groups_to_restore(context).empty() ? ActionStatus::yes : ActionStatus::no;
}

// ---- add-replicas

// Decides, one candidate at a time, which groups can be kept online. Covers what the preflight
// checks cannot see: account tier limits, access through the temporary node, and the run record.
class CandidateFilter {
 public:
  explicit CandidateFilter(const Context& context) : access_(context.plan, context.poller) {
    for (const auto& [key, original] : context.scaled)
      recorded_bytes_ += size_in_record(original);
  }

  // Returns why the group is not kept online; empty if it is.
  Result<std::string> find_obstacle(const cluster::RaftGroupView& group) {
    if (const auto permitted = access_.check(group); !permitted) return permitted.error().what;
    const auto bytes = recorded_bytes_ + size_in_record(original_state_of(group));
    if (bytes > cluster::kMaxBytesOfRecordedGroups)
      return std::string("the run record is full, so a takeover could not scale it back down");
    if (group.consumer.empty() && !TRY(fits_tier(group)))
      return std::string("three replicas would exceed the account's R3 tier limits");
    recorded_bytes_ = bytes;
    return std::string();
  }

 private:
  static std::size_t size_in_record(const ScaledGroup& original) {
    return scaled_groups_to_json({{{}, original}}).dump().size();
  }

  // A tiered account has separate limits for each replica count, which monitoring does not report.
  // Exceeding the R3 limits would make publishes fail.
  Result<bool> fits_tier(const cluster::RaftGroupView& stream) {
    const auto account = stream.domain + " " + stream.account;
    if (!tiers_.contains(account)) {
      auto* api = TRY(access_.api(stream));
      const auto info = TRY(api->account_info(stream.account));
      tiers_[account] = info["tiers"];
    }
    if (tiers_[account].fields().empty()) return true;
    const auto& tier = tiers_[account]["R3"];
    const std::string kind = stream.is_in_memory() ? "memory" : "storage";
    auto& bytes = added_[account + " " + kind];
    bytes += stream.replicas.front().stream->state.bytes * kOnlineReplicas;
    const auto& limit = tier["limits"]["max_" + kind];
    return limit.integer() < 0 ||
           cluster::fits_limit(tier[kind].unsigned_integer() + bytes, limit.unsigned_integer());
  }

  cluster::StreamAccess access_;
  std::map<std::string, Json> tiers_;           // by account
  std::map<std::string, std::uint64_t> added_;  // bytes of the earlier candidates
  std::size_t recorded_bytes_ = 0;
};

// Adds the candidates that can be kept online to context.scaled. Returns only the failures that the
// preflight checks could not predict.
Result<Failures> record_candidates(Context& context,
                                   const std::vector<cluster::ReplicationCandidate>& candidates) {
  CandidateFilter filter(context);
  Failures known;
  Failures failures;
  for (const auto& [key, group, known_obstacle] : candidates) {
    // A consumer cannot have more replicas than its stream.
    if (context.scaled.contains(key) || failures.contains(group.stream_key())) continue;
    if (!known_obstacle.empty()) {
      known[key] = known_obstacle;
      continue;
    }
    const auto obstacle = filter.find_obstacle(group);
    if (obstacle && obstacle->empty()) {
      context.scaled[key] = original_state_of(group);
    } else {
      failures[key] = obstacle ? *obstacle : obstacle.error().what;
    }
  }

  TRY(base::check_canceled());
  note_failures(context, kNotOnline, known);
  TRY(context.run.record_scaled(context.scaled));
  return failures;
}

// Finds incomplete replicas before they can become leaders. A new replica can start at the latest
// message and still count as current (seen with 2.10.29 and 2.11.17).
Result<Failures> find_incomplete_copies(Context& context, const GroupKeys& streams) {
  Failures failures;
  if (streams.empty()) return failures;
  base::report_progress("comparing the replicas");
  const auto comparison =
      cluster::compare_streams(context.poller,
                               {&context.plan.policy.accept, &context.before},
                               kCopyTimeout,
                               [&](const auto& key) { return streams.contains(key); });
  for (const auto& [key, damage] : comparison.damages)
    failures[key] = kIncompleteCopy;
  return failures;
}

// A server that takes no snapshot may not take one at shutdown either, so even natsctl's restart
// could lose messages. Memory streams stay scaled, because a restart would lose all of theirs.
Result<Failures> persist_scale_up(Context& context, const GroupKeys& keys) {
  auto failures = TRY(persist_replica_counts(context, keys, kPeriodicSnapshotTimeout));
  Failures in_memory;
  const auto now = context.poller.cached();
  for (const auto& [key, group] : cluster::raft_groups(now)) {
    if (failures.contains(key) && group.is_in_memory()) in_memory.insert(failures.extract(key));
  }
  note_failures(context, kNotCrashSafe, in_memory);
  return failures;
}

std::vector<cluster::ReplicationCandidate> find_candidates(const Context& context,
                                                           const cluster::Snapshot& now) {
  cluster::ReplicationContext known{.group_limits = config::read_group_limits(context.plan, now)};
  if (context.steps != nullptr) known.short_outages = context.steps->short_outages;
  return cluster::replication_candidates(context.plan, now, context.before, known);
}

// Returns the follower of each R2 group in `keys`, and of their consumers, if it has to lead once so that
// the third replica learns of its peers. An election without a preferred leader could choose that
// replica.
cluster::LeaderMoves find_followers_to_elect(const cluster::Snapshot& now, const GroupKeys& keys) {
  const auto versions = cluster::scaling_in(now).running;
  cluster::LeaderMoves followers;
  if (!rules::Behavior("third-replica-counts-two").is_in_any(versions) ||
      rules::Behavior("preferred-leader").is_missing_in_any(versions))
    return followers;
  for (const auto& [key, group] : cluster::raft_groups(now)) {
    if (group.expected_replicas() != 2 ||
        !(keys.contains(key) || keys.contains(group.stream_key())))
      continue;
    for (const auto& replica : group.replicas) {
      if (&replica != group.leader()) followers[key] = replica.node;
    }
  }
  return followers;
}

// Scales groups that are recorded in context.scaled, and verifies their new replicas.
Result<Failures> scale_recorded(Context& context,
                                const GroupKeys& keys,
                                const plan::Replication& total) {
  GroupKeys streams;
  GroupKeys consumers;
  for (const auto& key : keys)
    (context.scaled.at(key).group.consumer.empty() ? streams : consumers).insert(key);

  const auto timeout = copy_timeout(context, total);
  auto followers = find_followers_to_elect(context.poller.cached(), keys);
  auto failures = TRY(scale_groups(context, streams, timeout));
  failures.merge(TRY(restart_stalled_sources(context, without_failed(context, streams, failures))));
  failures.merge(TRY(scale_groups(context, without_failed(context, consumers, failures), timeout)));
  std::erase_if(followers, [&](const auto& move) { return failures.contains(move.first); });
  note_failures(
      context, "the new replica may miss a peer", TRY(transfer_leaders(context, followers)));
  failures.merge(TRY(persist_scale_up(context, without_failed(context, keys, failures))));
  failures.merge(TRY(find_incomplete_copies(context, without_failed(context, streams, failures))));

  const auto kept = without_failed(context, keys, failures);
  note_failures(
      context, "messages may be redelivered", TRY(replicate_acknowledgments(context, kept)));
  return failures;
}

Result<Failures> scale_up(Context& context) {
  const auto now = TRY(poll_all_streams(context));
  if (auto obstacle = rules::find_scaling_obstacle(cluster::scaling_in(now)); !obstacle.empty()) {
    context.add_note("no replicas were added: " + obstacle);
    return Failures();
  }

  const auto candidates = candidates_of_step(context, find_candidates(context, now));
  // The application may have reset a stream that an earlier step scaled.
  const auto reset = find_reset_groups(context.scaled, now, context.step.node);
  std::erase_if(context.scaled, [&](const auto& one) { return reset.contains(one.first); });
  auto failures = TRY(record_candidates(context, candidates));
  const auto keys = without_failed(context, recorded_groups_of_step(context, now), failures);
  const auto was_just_scaled_down = [&](const std::string& key) {
    const auto at = context.restored_at.find(key);
    return reset.contains(key) || (at != context.restored_at.end() &&
                                   context.clock.wall() - at->second < kPublisherRetryTime);
  };
  if (std::ranges::any_of(keys, was_just_scaled_down)) TRY(wait_for_publishers(context));
  failures.merge(TRY(scale_recorded(context, keys, cluster::total_of(candidates))));

  findings::Findings notes;
  for (const auto& key : without_failed(context, keys, failures)) {
    if (reset.contains(key))
      notes.push_back(kScalingReset.at(cluster::path_of(key), "It was scaled to R3 again."));
  }
  context.run.record_findings(notes);
  return failures;
}

// Does not wait for monitoring. If the server's streams are unknown, the action does.
Result<ActionStatus> has_nothing_to_scale(Context& context) {
  if (!context.step.is_of_member()) return ActionStatus::no;
  const auto now = context.poller.fetch();
  const auto* sample = now.find(context.step.node);
  if (sample == nullptr || !sample->varz) return ActionStatus::no;
  if (!cluster::has_jetstream(*sample)) return ActionStatus::yes;
  if (!sample->jetstream || sample->jetstream->jsz.disabled) return ActionStatus::no;
  const auto candidates = cluster::replication_candidates(
      context.plan, now, context.before, {.short_outages = context.steps->short_outages});
  const bool has_work = !candidates_of_step(context, candidates).empty() ||
                        !recorded_groups_of_step(context, now).empty();
  return has_work ? ActionStatus::no : ActionStatus::yes;
}

// Scales failed groups back down without waiting for the new replicas, which may never become
// current. This is safe as long as the original server leads the stream and its consumers, and
// has not crashed.
Result<void> undo_scale_up(Context& context, const GroupKeys& failed) {
  GroupKeys keys;
  for (const auto& [key, original] : context.scaled) {
    if (failed.contains(key) || failed.contains(original.group.stream_key())) keys.insert(key);
  }
  if (keys.empty()) return {};

  auto failures = TRY(find_conflicting_streams(context, keys));
  const auto now = TRY(poll_all_streams(context));
  TRY(return_leaders(context, without_failed(context, keys, failures), now));

  const auto later = TRY(poll_all_streams(context));
  for (const auto& [key, group] : cluster::raft_groups(later)) {
    const auto scaled = keys.contains(key) ? key : group.stream_key();
    if (keys.contains(scaled) && group.expected_replicas() == kOnlineReplicas &&
        (!group.leader() || group.leader()->node != context.scaled.at(scaled).leader))
      failures.emplace(scaled, "the leader is no longer on its original server");
  }
  note_failures(context, kNotRestored, TRY(restore_replica_counts(context, keys, now, failures)));
  return {};
}

// Incomplete copies are rare, and worth a second attempt.
Result<Failures> add_complete_replicas(Context& context) {
  auto failures = TRY(scale_up(context));
  auto incomplete = failures;
  std::erase_if(incomplete, [](const auto& one) { return one.second != kIncompleteCopy; });
  if (!incomplete.empty()) {
    note_failures(context, "retrying the scale-up", incomplete);
    TRY(undo_scale_up(context, keys_of(incomplete)));
    TRY(wait_for_publishers(context));
    failures = TRY(scale_up(context));
  }
  const auto recorded = recorded_groups_of_step(context, context.poller.cached());
  if (const auto kept = without_failed(context, recorded, failures); !kept.empty())
    context.add_note("scaled to R3: " + name_groups(kept));
  return failures;
}

Result<void> try_add_replicas(Context& context) {
  const auto risk = [](const cluster::RaftGroupView& group,
                       const std::string& reason) -> std::optional<findings::Finding> {
    const auto* kind = cluster::restart_risk(group);
    if (kind == nullptr) return std::nullopt;
    return kind->at(group.path(), "Adding replicas failed: " + reason + ".");
  };
  return run_best_effort(
      context,
      {.failure = kNotOnline,
       .attempt = [&] { return add_complete_replicas(context); },
       .undo = [&](const GroupKeys& keys) { return undo_scale_up(context, keys); },
       .risk = risk});
}

// ---- runbook commands

Lines commands_that_add_replicas(const Manual& manual, const playbook::Step&) {
  const auto count = std::to_string(kOnlineReplicas);
  Lines lines;
  for (const auto& [key, group] : manual.scaled) {
    lines.push_back(await_group("scale", group, count));
    if (!group.consumer.empty()) {
      lines.push_back(await_group("current", group, count));
      continue;
    }
    for (const auto& follower : manual.with_consumers(group)) {
      if (follower.consumer.empty() || !manual.scaled.contains(follower.key()))
        lines.push_back(await_group("current", follower, count));
    }
    lines.push_back(await_group("each copied", group));
  }
  return lines;
}

// Scaling down keeps the leader's replica, so stream and consumer leaders move back first.
// Consumers of work queue and interest streams are scaled last, because they cannot have fewer
// replicas than their stream.
Lines commands_that_restore_replicas(const Manual& manual, const playbook::Step&) {
  Lines leaders;
  Lines first;
  Lines streams;
  Lines last;
  for (const auto& [key, group] : manual.scaled) {
    const auto original = original_state_of(group);
    if (group.consumer.empty()) {
      for (const auto& follower : manual.with_consumers(group))
        leaders.push_back(await_group("lead", follower, original.leader));
    }
    auto& consumers = group.replicas.front().stream->config.retention == "limits" ? first : last;
    for (const auto* function : {"scale", "current"}) {
      (group.consumer.empty() ? streams : consumers)
          .push_back(await_group(function, group, std::to_string(original.replicas)));
    }
  }

  for (const auto& more : {first, streams, last})
    leaders.insert(leaders.end(), more.begin(), more.end());
  return leaders;
}

}  // namespace

GroupKeys find_reset_groups(const ScaledGroups& scaled,
                            const cluster::Snapshot& now,
                            const std::string& node) {
  GroupKeys keys;
  if (scaled.empty()) return keys;
  const auto groups = cluster::shared_raft_groups(now);
  for (const auto& [key, original] : scaled) {
    const auto at = groups->find(key);
    if (at != groups->end() && original.has_grown() && at->second.replica_on(node) &&
        at->second.leader() && at->second.leader()->expected_replicas() == original.replicas)
      keys.insert(key);
  }
  return keys;
}

Action add_replicas() {
  return {.name = "add-replicas",
          .probe = has_nothing_to_scale,
          .apply = try_add_replicas,
          .manual_commands = commands_that_add_replicas};
}

Action restore_replicas() {
  return {.name = "restore-replicas",
          .probe = has_nothing_to_restore,
          .apply = try_restore_replicas,
          .manual_commands = commands_that_restore_replicas};
}

}  // namespace actions
