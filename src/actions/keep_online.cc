// SPDX-License-Identifier: Apache-2.0
#include "actions/action_factories.h"
#include "actions/common/manual_commands.h"
#include "actions/common/replicas.h"
#include "base/first_few.h"
#include "cluster/replication.h"
#include "cluster/restart_risks.h"
#include "findings/acceptances.h"
#include "playbook/forecast.h"

#include <algorithm>
#include <array>
#include <optional>

#include <fmt/core.h>

// add-replicas and restore-replicas: streams and consumers with one or two replicas have three
// while the servers restart. cluster/replication.h selects them. Only the replica count is changed,
// in a config that is read directly before, so that the changes of others remain.
namespace actions {

namespace {

using base::Error;
using base::ErrorCode;
using base::Json;
using base::Result;
using cluster::kOnlineReplicas;
using GroupKeys = std::set<std::string>;

// A server rejects or ignores requests during an election, which takes up to nine seconds.
constexpr auto kScaleRequestTimeout = std::chrono::seconds(10);
// Afterwards a stream stays on the server that leads it.
constexpr auto kReturnTimeout = std::chrono::seconds(30);
constexpr int kCopyTimeMargin = 10;  // times the forecast
constexpr std::size_t kMaxNamedGroups = 10;

std::string name_groups(const GroupKeys& keys) {
  return base::first_few({keys.begin(), keys.end()}, kMaxNamedGroups);
}

GroupKeys keys_of(const ScaledGroups& scaled) {
  GroupKeys keys;
  for (const auto& [key, original] : scaled)
    keys.insert(key);
  return keys;
}

// Returns the groups that still exist, and whose stream was not replaced by one of the same name. The
// creation time of a consumer does not tell, since it changes when the consumer is scaled.
cluster::RaftGroups find_originals(const ScaledGroups& scaled, const cluster::RaftGroups& groups) {
  cluster::RaftGroups originals;
  for (const auto& [key, original] : scaled) {
    const auto at = groups.find(key);
    if (at != groups.end() && groups.at(at->second.stream_key()).created() <= original.recorded)
      originals.insert(*at);
  }
  return originals;
}

// Returns the current config; null if the group was deleted.
Result<Json> current_config(Context& context,
                            cluster::StreamAccess& access,
                            const std::string& key,
                            const cluster::RaftGroupView& group) {
  // Without access, a stream of the same name in another account might respond.
  const auto permitted = access.check(group);
  const auto info = permitted ? access.info(group) : permitted.error();
  if (info) return (*info)["config"];
  if (is_deleted(context, key)) return Json();
  return info.error();
}

// Changes the replica count of each group, unless it is not the expected one, and waits for the
// result. `up`: from the original count to three; otherwise back.
Result<void> scale_groups(Context& context,
                          const GroupKeys& keys,
                          bool up,
                          base::nanoseconds timeout) {
  if (keys.empty()) return {};
  const auto now = TRY(poll_all_streams(context));
  std::optional<cluster::StreamAccess> access(std::in_place, context.plan, context.poller);
  for (const auto& entry : find_originals(context.scaled, cluster::raft_groups(now))) {
    const auto& key = entry.first;
    if (!keys.contains(key)) continue;
    const auto& original = context.scaled.at(key);
    const int from = up ? original.replicas : kOnlineReplicas;
    const int to = up ? kOnlineReplicas : original.replicas;
    context.report_progress(fmt::format("{}: from {} to {} replicas", key, from, to));
    const auto request = [&]() -> Result<void> {
      const auto config = TRY(current_config(context, *access, key, entry.second));
      if (config["num_replicas"].integer() != from) return {};
      return TRY(access->api(original.group))->set_replicas(original.group, config, to);
    };
    auto scaled = retry(context, kScaleRequestTimeout, [&] {
      auto requested = request();
      if (!requested) access.emplace(context.plan, context.poller);  // it remembers failures
      return requested;
    });
    if (!scaled) return std::move(scaled).error().in("cannot scale " + original.group.name());
  }
  return wait_for_replicas(context, keys, timeout);
}

// ---- add-replicas

// An account with tiers has limits for each replica count, which monitoring does not report. Beyond
// them it would reject messages. `added`: bytes of the earlier candidates.
Result<bool> fits_tier(cluster::StreamAccess& access,
                       const cluster::ReplicationCandidate& candidate,
                       std::map<std::string, std::uint64_t>& added) {
  const auto& group = candidate.group;
  if (!group.consumer.empty()) return true;
  auto* api = TRY(access.api(group));
  const auto account = TRY(api->account_info(group.account));
  if (account["tiers"].fields().empty()) return true;
  const auto& tier = account["tiers"]["R3"];
  const std::string kind = group.is_in_memory() ? "memory" : "storage";
  auto& bytes = added[group.account + " " + kind];
  bytes += group.replicas.front().stream->state.bytes * kOnlineReplicas;
  const auto& limit = tier["limits"]["max_" + kind];
  return limit.integer() < 0 ||
         cluster::fits_limit(tier[kind].unsigned_integer() + bytes, limit.unsigned_integer());
}

// Returns why the candidate is not kept online; empty if it is. The checks can see neither the limits
// of a tier nor the access through the temporary node. So a risk that follows from them stops the
// run here, before the first restart.
Result<std::string> find_obstacle(const Context& context,
                                  cluster::StreamAccess& access,
                                  const cluster::ReplicationCandidate& candidate,
                                  std::map<std::string, std::uint64_t>& added) {
  const auto& group = candidate.group;
  if (!candidate.obstacle.empty()) return candidate.obstacle;
  const auto permitted = access.check(group);
  if (permitted && TRY(fits_tier(access, candidate, added))) return std::string();
  const auto obstacle = permitted ? "three replicas do not fit the limits of its account's tier R3"
                                  : permitted.error().what;
  if (const auto* risk = cluster::restart_risk(group)) {
    const auto finding = risk->at(group.path(), "It cannot get more replicas: " + obstacle + ".");
    TRY(findings::refusal({finding}, context.plan.policy.accept));
  }
  return obstacle;
}

// Adds the original state of the candidate to context.scaled, unless it cannot be kept online.
Result<void> record_candidate(Context& context,
                              cluster::StreamAccess& access,
                              const cluster::ReplicationCandidate& candidate,
                              std::map<std::string, std::uint64_t>& added) {
  const auto& group = candidate.group;
  if (const auto obstacle = TRY(find_obstacle(context, access, candidate, added));
      !obstacle.empty()) {
    context.add_note(group.name() + " is not kept online: " + obstacle);
    return {};
  }
  const auto info = TRY(access.info(group));
  auto& original = context.scaled[candidate.key];
  original.group = group;
  original.group.replicas.clear();
  original.recorded = std::max(group.replicas.front().sample->jsz.now, group.created());
  original.replicas = static_cast<int>(info["config"]["num_replicas"].integer());
  original.leader = info["cluster"]["leader"].text();
  return {};
}

Result<void> record_candidates(Context& context,
                               const std::vector<cluster::ReplicationCandidate>& candidates) {
  cluster::StreamAccess access(context.plan, context.poller);
  std::map<std::string, std::uint64_t> added;
  GroupKeys left_out;
  for (const auto& candidate : candidates) {
    // A consumer cannot have more replicas than its stream.
    if (context.scaled.contains(candidate.key) || left_out.contains(candidate.group.stream_key()))
      continue;
    auto recorded = record_candidate(context, access, candidate, added);
    if (!recorded && !is_deleted(context, candidate.key)) return recorded;
    if (!context.scaled.contains(candidate.key)) left_out.insert(candidate.key);
  }
  return context.record_scaled(context.scaled);
}

Result<void> scale_up(Context& context) {
  const auto now = TRY(poll_all_streams(context));
  if (auto obstacle = cluster::scaling_obstacle(now); !obstacle.empty()) {
    context.add_note("no replicas were added: " + obstacle);
    return {};
  }
  const auto candidates = cluster::replication_candidates(context.plan, now, context.before);
  TRY(record_candidates(context, candidates));
  if (context.scaled.empty()) return {};
  GroupKeys streams;
  GroupKeys consumers;
  for (const auto& [key, original] : context.scaled)
    (original.group.consumer.empty() ? streams : consumers).insert(key);
  const auto timeout = context.plan.policy.gates.timeout +
                       kCopyTimeMargin * playbook::copy_time(cluster::total_of(candidates));
  for (const auto& keys : {streams, consumers})
    TRY(scale_groups(context, keys, true, timeout));
  context.add_note("three replicas: " + name_groups(keys_of(context.scaled)));
  return {};
}

// ---- restore-replicas

// Forgets the groups that others have deleted, replaced or scaled.
void forget_changed_groups(Context& context, const cluster::Snapshot& now) {
  const auto originals = find_originals(context.scaled, cluster::raft_groups(now));
  GroupKeys changed;
  for (const auto& key : keys_of(context.scaled)) {
    if (const auto at = originals.find(key); at != originals.end()) {
      const auto replicas = at->second.expected_replicas();
      if (replicas == kOnlineReplicas || replicas == context.scaled.at(key).replicas) continue;
    }
    changed.insert(key);
    context.scaled.erase(key);
  }
  if (!changed.empty())
    context.add_note("deleted, replaced or scaled by someone else: " + name_groups(changed));
}

// A group that is scaled down keeps the replica of its leader. Without this, most would end on the
// server that was restarted first. Consumers go with their stream.
Result<void> return_leaders(Context& context,
                            cluster::StreamAccess& access,
                            const cluster::Snapshot& now) {
  std::map<std::string, std::string> node_by_key;
  for (const auto& [key, group] : cluster::raft_groups(now)) {
    auto original = context.scaled.find(group.stream_key());
    if (original == context.scaled.end()) original = context.scaled.find(key);
    if (original != context.scaled.end()) node_by_key[key] = original->second.leader;
  }
  auto returned = transfer_leaders(context, access, node_by_key, kReturnTimeout);
  if (returned || returned.error().code == ErrorCode::canceled) return returned;
  context.add_note("not all are on their previous server: " + returned.error().what);
  return {};
}

// Consumers come before their stream, except those of work queue and interest streams, whose
// replica count may not differ from it.
std::array<GroupKeys, 3> in_restore_order(const ScaledGroups& scaled,
                                          const cluster::Snapshot& now) {
  GroupKeys first;
  GroupKeys streams;
  GroupKeys last;
  for (const auto& [key, group] : cluster::raft_groups(now)) {
    if (!scaled.contains(key)) continue;
    auto& consumers = group.replicas.front().stream->config.retention == "limits" ? first : last;
    (group.consumer.empty() ? streams : consumers).insert(key);
  }
  return {first, streams, last};
}

Result<void> scale_down(Context& context) {
  if (context.scaled.empty()) return {};
  const auto now = TRY(poll_all_streams(context));
  if (auto obstacle = cluster::scaling_obstacle(now); !obstacle.empty())
    return Error(ErrorCode::refused, std::move(obstacle));
  cluster::StreamAccess access(context.plan, context.poller);
  const auto timeout = context.plan.policy.gates.timeout;
  forget_changed_groups(context, now);
  const auto restored = keys_of(context.scaled);
  TRY(return_leaders(context, access, now));
  // The replica that remains must have everything.
  TRY(wait_for_replicas(context, restored, timeout));
  for (const auto& keys : in_restore_order(context.scaled, now))
    TRY(scale_groups(context, keys, false, timeout));
  if (!restored.empty()) context.add_note("previous replica count: " + name_groups(restored));
  return context.record_scaled({});
}

}  // namespace

Action add_replicas() {
  return {.name = "add-replicas",
          .apply = scale_up,
          .manual_commands = [](const plan::Plan&, const playbook::Step&) {
            return Lines{
                "nats stream report   # write down the replica counts and leaders",
                "nats stream edit STREAM --replicas 3   # each that natsctl check keeps online",
                "nats consumer edit STREAM CONSUMER --replicas 3   # likewise",
                "nats stream info STREAM   # until all replicas are current"};
          }};
}

Action restore_replicas() {
  return {.name = "restore-replicas",
          .apply = scale_down,
          .manual_commands = [](const plan::Plan&, const playbook::Step&) {
            return Lines{
                "nats stream cluster step-down STREAM   # until it has its previous leader",
                "nats consumer edit STREAM CONSUMER --replicas COUNT   # as written down",
                "nats stream edit STREAM --replicas COUNT"};
          }};
}

}  // namespace actions
