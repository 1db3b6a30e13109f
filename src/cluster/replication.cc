// SPDX-License-Identifier: Apache-2.0
#include "cluster/replication.h"

#include "cluster/replica_comparison.h"
#include "cluster/restart_risks.h"
#include "cluster/scaling_budget.h"
#include "cluster/scaling_facts.h"

#include <algorithm>
#include <cmath>

#include <fmt/core.h>

namespace cluster {

const findings::Kind kStaleReads(
    {.id = "stale-reads",
     .severity = findings::Severity::risk,
     .why = "During the run, a read can return an old value or miss a new key.",
     .explanation = "An R1 stream always returns the latest write. With more replicas, followers "
                    "also answer direct gets, which most client libraries use for key-value "
                    "buckets, and followers can lag. By default, natsctl therefore does not add "
                    "replicas to a stream that has served direct gets and was written to in the "
                    "last hour.\n\nAccept stream-offline to keep reads consistent. Requests then "
                    "fail for a few seconds while the stream's server restarts, and locks held in "
                    "a bucket may expire. Accept stale-reads to keep the stream online instead."});

namespace {

// Durable consumers without their own replica count inherit that of their stream.
bool has_too_few_replicas(const RaftGroupView& group) {
  const auto* consumer = group.replicas.front().consumer;
  return group.expected_replicas() < kOnlineReplicas &&
         (!consumer || (!group.is_ephemeral() && !group.may_be_recreated() &&
                        consumer->config.num_replicas > 0));
}

// A consumer cannot have more replicas than its stream, so a stream is scaled for its sake too.
bool would_lose_data(const RaftGroupView& group, const RaftGroups& groups) {
  if (restart_risk(group) == &kMemoryOnlyData) return true;
  if (!group.consumer.empty()) return false;
  const auto prefix = group.key() + "/";
  for (auto at = groups.lower_bound(prefix); at != groups.end() && at->first.starts_with(prefix);
       ++at) {
    if (!at->second.is_ephemeral() && restart_risk(at->second) == &kMemoryOnlyData) return true;
  }
  return false;
}

// Returns the members whose groups the run may have to scale. They include those that --only leaves
// for later, if the versions will rule out scaling by then.
std::set<std::string> find_covered_members(const plan::Plan& plan, const Snapshot& now) {
  const bool is_last_chance = !find_obstacle_of_mix(now, {plan.release.version}).empty();
  std::set<std::string> members;
  for (const auto& node : plan.nodes) {
    const auto* sample = now.find(node.name);
    const bool is_outdated =
        sample != nullptr && sample->varz && sample->varz->version != plan.release.version;
    if (plan.is_selected(node.name) || (is_last_chance && is_outdated)) members.insert(node.name);
  }
  return members;
}

bool is_selected(const plan::Plan& plan,
                 const RaftGroupView& group,
                 const RaftGroups& groups,
                 const plan::ShortOutages& outages,
                 const std::set<std::string>& members) {
  const bool is_on_member = std::ranges::any_of(
      group.replicas, [&](const GroupReplica& replica) { return members.contains(replica.node); });
  if (!is_on_member || is_known_unhealthy(plan, group)) return false;
  if (const auto& selected = plan.policy.jetstream.keep_online)
    return plan::matches_asset(*selected, group.account, group.stream, group.consumer);
  const auto has_long_outage = [&](const GroupReplica& replica) {
    return plan.is_selected(replica.node) && !outages.contains(replica.node);
  };
  return std::ranges::any_of(group.replicas, has_long_outage) || would_lose_data(group, groups);
}

// Returns whether the restart leaves the group's data intact, and its outage is expected. Such a group
// is a candidate only for the sake of another one, such as a file stream with a memory consumer.
bool can_do_without_scaling(const plan::Plan& plan,
                            const RaftGroupView& group,
                            const plan::ShortOutages& outages) {
  const auto& node = group.replicas.front().node;
  return !plan.policy.jetstream.keep_online && group.storage() == Storage::one_disk &&
         (outages.contains(node) || !plan.is_selected(node));
}

std::string check_size(const plan::Plan& plan, const RaftGroupView& group) {
  const auto max_size = plan.policy.jetstream.keep_online_max_size;
  const auto is_too_large = [&](const GroupReplica& replica) {
    return !replica.consumer && replica.stream->state.bytes > max_size;
  };
  if (std::ranges::none_of(group.replicas, is_too_large)) return {};
  return fmt::format("the stream is larger than {} (policy.jetstream.keep_online_max_size)",
                     base::format_bytes(max_size));
}

bool is_scaled_with_stream(const RaftGroupView& group) {
  const auto& replica = group.replicas.front();
  return replica.consumer && replica.stream->config.num_replicas < kOnlineReplicas;
}

struct ScalingPriority {
  bool loses_data = false;
  bool has_open_risk = false;
  bool is_active = false;
  int rate = 0;  // log2 of the messages per day, so that small changes keep the order

  auto operator<=>(const ScalingPriority&) const = default;
};

// Uses the average rate since creation, which needs only one sample and changes slowly.
int rate_class_of(const RaftGroupView& group) {
  using Days = std::chrono::duration<double, std::chrono::days::period>;
  const auto& replica = group.replicas.front();
  const auto& stream = *replica.stream;
  const auto messages =
      replica.consumer
          ? replica.consumer->delivered.consumer_seq
          : stream.state.last_seq - std::min(stream.state.last_seq, stream.config.first_seq);
  const auto age = std::max<Days>(replica.sample->jsz.now - group.created(), std::chrono::hours(1));
  return std::ilogb(1 + static_cast<double>(messages) / age.count());
}

// Consumers that are scaled with their stream share its priority, so they sort after it.
void sort_by_priority(std::vector<const RaftGroupView*>& order,
                      const plan::Plan& plan,
                      const RaftGroups& groups) {
  std::map<std::string, ScalingPriority> priorities;
  std::map<const RaftGroupView*, const ScalingPriority*> by_group;
  for (const auto& [key, group] : groups) {
    auto& priority = priorities[is_scaled_with_stream(group) ? group.stream_key() : key];
    by_group[&group] = &priority;
    if (const auto* risk = restart_risk(group); risk && !group.is_ephemeral()) {
      if (risk == &kMemoryOnlyData) priority.loses_data = true;
      if (!plan.policy.accept.covers(risk->id, group.path())) priority.has_open_risk = true;
    }
    if (is_scaled_with_stream(group)) continue;
    const auto& replica = group.replicas.front();
    priority.is_active = nats::was_written_recently(*replica.stream, replica.sample->jsz.now);
    priority.rate = rate_class_of(group);
  }

  std::stable_sort(order.begin(), order.end(), [&](const auto* a, const auto* b) {
    return *by_group.at(a) > *by_group.at(b);
  });
}

}  // namespace

bool may_get_stale_reads(const RaftGroupView& group) {
  return group.expected_replicas() == 1 &&
         group.replicas.front().sample->directly_read.contains(group.path());
}

std::uint64_t ReplicationCandidate::bytes_to_copy() const {
  if (!group.consumer.empty()) return 0;
  return group.replicas.front().stream->state.bytes *
         static_cast<std::uint64_t>(kOnlineReplicas - group.expected_replicas());
}

std::vector<ReplicationCandidate> replication_candidates(const plan::Plan& plan,
                                                         const Snapshot& now,
                                                         const Baseline& before,
                                                         const ReplicationContext& context) {
  const auto groups = raft_groups(now);
  const auto find_obstacle =
      [&](const RaftGroupView& group, Placement& placement, ScalingBudget& budget) {
        auto scaling = scaling_of(group, plan, now, before);
        scaling.is_temporary = true;
        scaling.is_avoidable = can_do_without_scaling(plan, group, context.short_outages);
        auto obstacle = rules::find_scaling_obstacle(scaling);
        if (obstacle.empty() &&
            compare_replicas(now, groups, group, {&plan.policy.accept, &before}).damage)
          obstacle = "its replicas differ";
        if (obstacle.empty()) obstacle = check_size(plan, group);
        if (obstacle.empty() && may_get_stale_reads(group) &&
            !plan.policy.accept.covers(kStaleReads.id, group.path()))
          obstacle = kStaleReadsObstacle;
        if (obstacle.empty() && !plan.policy.jetstream.keep_online && !budget.allows(group))
          obstacle = kBudgetObstacle;
        if (obstacle.empty()) obstacle = placement.reserve(group, {kOnlineReplicas});
        if (obstacle.empty() && context.find_obstacle) obstacle = context.find_obstacle(group);
        if (obstacle.empty()) budget.charge(group);
        return obstacle;
      };

  std::vector<const RaftGroupView*> order;
  for (const auto& [key, group] : groups) {
    if (has_too_few_replicas(group)) order.push_back(&group);
  }

  const auto members = find_covered_members(plan, now);
  const auto select_in_order = [&] {
    Placement placement(plan, now, context.group_limits);
    ScalingBudget budget(plan, groups, context.scaled);
    std::vector<ReplicationCandidate> candidates;
    std::set<std::string> kept_online;
    for (const auto* group : order) {
      ReplicationCandidate candidate{group->key(), *group};
      if (is_scaled_with_stream(*group)
              ? !kept_online.contains(group->stream_key())
              : !is_selected(plan, *group, groups, context.short_outages, members))
        continue;
      candidate.obstacle = find_obstacle(*group, placement, budget);
      if (candidate.obstacle.empty()) kept_online.insert(candidate.key);
      candidates.push_back(std::move(candidate));
    }
    return candidates;
  };

  // Sort by priority only if the budget is exceeded, so that traffic does not otherwise affect the
  // result.
  if (auto candidates = select_in_order(); !exceeds_budget(candidates)) return candidates;
  sort_by_priority(order, plan, groups);
  return select_in_order();
}

bool exceeds_budget(const std::vector<ReplicationCandidate>& candidates) {
  return std::ranges::any_of(candidates,
                             [](const auto& one) { return one.obstacle == kBudgetObstacle; });
}

plan::Replication total_of(const std::vector<ReplicationCandidate>& candidates) {
  plan::Replication total;
  for (const auto& candidate : candidates) {
    if (!candidate.obstacle.empty()) continue;
    total.names.push_back(candidate.group.path());
    ++(candidate.group.consumer.empty() ? total.streams : total.consumers);
    (candidate.group.is_in_memory() ? total.memory : total.disk) += candidate.bytes_to_copy();
  }
  return total;
}

void allow_short_outages(plan::ClusterView& view,
                         plan::ShortOutages outages,
                         const plan::Plan& plan,
                         const Snapshot& now) {
  view.short_outages = std::move(outages);
  view.replication =
      total_of(replication_candidates(plan, now, {}, {.short_outages = view.short_outages}));
}

}  // namespace cluster
