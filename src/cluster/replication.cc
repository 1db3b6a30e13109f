// SPDX-License-Identifier: Apache-2.0
#include "cluster/replication.h"

#include "cluster/replica_comparison.h"
#include "cluster/restart_risks.h"
#include "rules/changes.h"

#include <algorithm>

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

// Other durable consumers follow their stream.
bool has_too_few_replicas(const RaftGroupView& group) {
  const auto* consumer = group.replicas.front().consumer;
  return group.expected_replicas() < kOnlineReplicas &&
         (!consumer || (!group.is_ephemeral() && !group.may_be_recreated() &&
                        consumer->config.num_replicas > 0));
}

bool is_selected(const plan::Plan& plan, const ReplicationCandidate& candidate) {
  const auto& group = candidate.group;
  const auto& selected = plan.policy.jetstream.keep_online;
  const bool is_on_member =
      std::any_of(group.replicas.begin(), group.replicas.end(), [&](const GroupReplica& replica) {
        return plan.is_selected(replica.node);
      });
  if (!is_on_member || is_known_unhealthy(plan, group)) return false;
  return !selected || plan::matches_asset(*selected, group.account, group.stream, group.consumer);
}

// Returns why more replicas would cost more than they help.
std::string find_drawback(const plan::Plan& plan,
                          const Snapshot& now,
                          const GroupReplica& replica) {
  const auto& stream = *replica.stream;
  const auto max_size = plan.policy.jetstream.keep_online_max_size;
  if (stream.state.bytes > max_size) {
    return fmt::format("the stream is larger than {} (policy.jetstream.keep_online_max_size)",
                       base::format_bytes(max_size));
  }
  // The leader counts a message of a source as stored when it proposes it, and a scale-down drops the
  // proposals. Source: nats-server server/stream.go, processInboundSourceMsg; seen with 2.11.17 to 2.14.5.
  if (!stream.sources.empty())
    return "scaling the stream back down can skip a message from its sources";
  const auto pauses = [](const auto& node) {
    return has_jetstream(node.second) &&
           rules::kScalesByDesiredState.is_in(node.second.varz->version);
  };
  if (stream.config.retention != "limits" && stream.config.num_replicas == 1 &&
      !stream.consumer_detail.empty() && std::ranges::any_of(now.nodes, pauses))
    return "on 2.15, a work queue or interest stream accepts no messages for 10s when it is scaled "
           "up";
  // A client recreates an ephemeral consumer without acknowledgments.
  if (std::ranges::any_of(stream.consumer_detail, [](const nats::ConsumerDetail& consumer) {
        return consumer.config.durable_name.empty() && consumer.config.ack_policy != "none";
      }))
    return "scaling can make an ephemeral consumer lose its acknowledgments";
  return {};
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
                                                         const Baseline& before) {
  std::vector<ReplicationCandidate> candidates;
  Placement placement(plan, now, before);
  const auto groups = raft_groups(now);
  const auto for_all = scaling_obstacle(now);
  const auto find_obstacle = [&](const RaftGroupView& group) {
    auto obstacle = for_all;
    if (obstacle.empty() &&
        compare_replicas(now, groups, group, {&plan.policy.accept, &before}).damage)
      obstacle = "its replicas differ";
    for (const auto& replica : group.replicas) {
      if (obstacle.empty() && !replica.consumer) obstacle = find_drawback(plan, now, replica);
    }
    if (obstacle.empty()) obstacle = placement.find_defect(group, group.expected_replicas());
    if (obstacle.empty() && may_get_stale_reads(group) &&
        !plan.policy.accept.covers(kStaleReads.id, group.path()))
      obstacle = kStaleReadsObstacle;
    return obstacle.empty() ? placement.reserve(group, {kOnlineReplicas}) : obstacle;
  };
  std::set<std::string> kept_online;
  for (const auto& [key, group] : groups) {
    if (!has_too_few_replicas(group)) continue;
    ReplicationCandidate candidate{key, group};
    const auto& replica = group.replicas.front();
    const bool follows_stream =
        replica.consumer && replica.stream->config.num_replicas < kOnlineReplicas;
    if (follows_stream ? !kept_online.contains(group.stream_key()) : !is_selected(plan, candidate))
      continue;
    candidate.obstacle = find_obstacle(group);
    if (candidate.obstacle.empty()) kept_online.insert(key);
    candidates.push_back(std::move(candidate));
  }
  return candidates;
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

}  // namespace cluster
