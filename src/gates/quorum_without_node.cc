// SPDX-License-Identifier: Apache-2.0
#include "cluster/restart_risks.h"
#include "gates/jetstream_context.h"

#include <algorithm>

#include <fmt/core.h>

// Checks that the step's node is safe to stop (invariant I3). If the node is already stopped, the
// conditions use what the other nodes report.
//
// A Raft group of n peers needs n/2 + 1 of them to elect a leader and commit writes. A stopped
// server still counts toward n. Of the remaining peers, only healthy ones count toward the quorum
// (jetstream_context.h), because a lagging peer cannot ack new entries until it has caught up. Each
// group has its own peers, so a quorum in the meta group says nothing about a given stream.
//
// A group of one or two peers loses its quorum whenever one stops, so waiting cannot help. The
// operator must instead accept the downtime, or the loss of data that is stored only in memory.
namespace gates {

namespace {

using cluster::RaftGroupView;

std::size_t quorum_size(std::size_t replicas) {
  return replicas / 2 + 1;
}

using StopEvaluator = std::function<void(ConditionResults&, const JetStreamContext&)>;

std::vector<ConditionResult> check_stop_condition(const std::string& condition,
                                                  const GateContext& context,
                                                  const std::string& expected,
                                                  const StopEvaluator& evaluate) {
  ConditionResults results(condition);
  if (context.step.node.empty()) {
    results.unknown("", "this step does not target a server", "a step with a node");
    return results.take();
  }
  return check_jetstream(
      std::move(results), make_jetstream_context(context, context.step.node), expected, evaluate);
}

// Returns the members of the node's JetStream domain; nullptr if it is not part of a meta group.
// The domain of a stopped node is derived from the other members of its cluster in the plan.
const std::vector<std::string>* find_domain_members(const JetStreamContext& jetstream,
                                                    const GateContext& context,
                                                    const std::string& node) {
  const auto* sample = context.now.find(node);
  const bool is_available = sample && sample->varz;
  for (const auto& [domain, members] : jetstream.domains) {
    const bool is_in_domain = std::any_of(members.begin(), members.end(), [&](const auto& member) {
      return member == node ||
             (!is_available && context.plan.cluster_of(member) == context.plan.cluster_of(node));
    });
    if (is_in_domain) return &members;
  }
  return nullptr;
}

// Returns whether the meta group has at most two peers. Members know its size even with no leader.
bool is_meta_pair(const JetStreamContext& jetstream, const std::vector<std::string>& members) {
  return std::ranges::all_of(members, [&](const std::string& member) {
    const auto* sample = jetstream.samples.find(member);
    const auto* jsz = sample && sample->jetstream ? &sample->jetstream->jsz : nullptr;
    return !jsz || !jsz->meta_cluster || jsz->meta_cluster->cluster_size <= 2;
  });
}

std::vector<ConditionResult> meta_quorum_without_node(const GateContext& context) {
  const auto& node = context.step.node;
  return check_stop_condition(
      "meta-quorum-without-node",
      context,
      "the meta group has a quorum without " + node,
      [&](ConditionResults& results, const JetStreamContext& jetstream) {
        const auto* members = find_domain_members(jetstream, context, node);
        if (!members) return;  // the node is in no meta group
        const bool is_pair = is_meta_pair(jetstream, *members);
        if (is_pair && context.plan.policy.accept.covers(cluster::kJetStreamApiOffline.id))
          return results.met("", "JetStream API downtime is accepted");

        const auto meta = meta_view(context, jetstream, *members);
        if (!meta) {
          return results.not_met("",
                                 "no server in this plan is the meta leader",
                                 "a meta leader among the servers in the plan");
        }

        std::vector<std::string> remaining;
        if (meta.leader != node) remaining.push_back(meta.leader);
        for (const auto& peer : meta.view->replicas) {
          if (peer.name != node && peer_problem(jetstream, peer, meta.leader).empty())
            remaining.push_back(peer.name);
        }
        const auto size = static_cast<std::size_t>(meta.view->cluster_size);
        if (remaining.size() >= quorum_size(size)) return;

        const auto actual = fmt::format(
            "stopping this server would leave the {}-member meta group without a quorum "
            "(remaining: {})",
            size,
            join_names(remaining));
        if (!is_pair)
          return results.not_met(node, actual, fmt::format("{} current peers", quorum_size(size)));
        LimitedResults(results).add(
            {node, actual, "a third server"}, cluster::kJetStreamApiOffline, {});
      });
}

void check_group_quorum(LimitedResults& problems,
                        const JetStreamContext& jetstream,
                        const std::string& key,
                        const RaftGroupView& group,
                        const std::string& node) {
  const auto* leader = group.leader();
  if (!leader) {
    if (!may_be_incomplete(jetstream, key))
      problems.add(node,
                   group.name() + " has no leader",
                   "a leader that reports the status of its replicas");
    return;
  }

  std::vector<std::string> remaining;
  bool has_replica = leader->node == node;
  if (!has_replica) remaining.push_back(leader->node);
  for (const auto& peer : leader->replicas()) {
    has_replica = has_replica || peer.name == node;
    const auto* own = group.replica_on(peer.name);
    const bool is_available = own || !jetstream.is_unavailable(peer.name);
    if (peer.name != node && is_available && replica_problem(jetstream, key, group, peer).empty())
      remaining.push_back(peer.name);
  }

  const auto size = leader->replicas().size() + 1;
  if (!has_replica || remaining.size() >= quorum_size(size)) return;
  problems.add(
      node,
      fmt::format("stopping this server would leave {} (R{}) without a quorum (remaining: {})",
                  group.name(),
                  size,
                  join_names(remaining)),
      fmt::format("{} current replicas", quorum_size(size)));
}

// Groups of one or two replicas always lose their quorum; offline-accepted evaluates them.
std::vector<ConditionResult> raft_quorum_without_node(const GateContext& context) {
  const auto& node = context.step.node;
  return check_stop_condition(
      "raft-quorum-without-node",
      context,
      "every stream and consumer has a quorum without " + node,
      [&](ConditionResults& results, const JetStreamContext& jetstream) {
        LimitedResults problems(results);
        for (const auto& [key, group] : *jetstream.groups) {
          if (group.expected_replicas() > 2 && !cluster::is_known_unhealthy(context.plan, group))
            check_group_quorum(problems, jetstream, key, group, node);
        }
      });
}

std::string describe_outage(const RaftGroupView& group, const std::string& node) {
  if (group.storage() != cluster::Storage::one_memory) {
    return fmt::format("{} has {} and will be offline while {} is down",
                       group.name(),
                       group.expected_replicas() == 1 ? "one replica" : "two replicas",
                       node);
  }
  if (group.consumer.empty()) {
    return fmt::format("{} stores its {} messages only in memory on {}",
                       group.name(),
                       group.replica_on(node)->stream->state.messages,
                       node);
  }
  return fmt::format(
      "{} stores its acks only in memory on {} and would lose them", group.name(), node);
}

// A group created during the run needs no accepted risk, unless messages would be lost.
bool needs_acceptance(const GateContext& context,
                      const std::string& key,
                      const RaftGroupView& group) {
  const bool loses_messages = group.consumer.empty() &&
                              group.storage() == cluster::Storage::one_memory &&
                              group.replicas.front().stream->state.messages > 0;
  return loses_messages || !cluster::is_new_since(context.before, key, group);
}

// Reports the groups on the step's node that have this risk, unless the operator has accepted it.
StopEvaluator unaccepted_risk_evaluator(const findings::Kind& risk, const GateContext& context) {
  return [&](ConditionResults& results, const JetStreamContext& jetstream) {
    const auto& node = context.step.node;
    LimitedResults problems(results);
    for (const auto& [key, group] : *jetstream.groups) {
      if (!group.replica_on(node) || cluster::restart_risk(group) != &risk ||
          context.plan.policy.accept.covers(risk.id, group.path()) ||
          !needs_acceptance(context, key, group))
        continue;
      problems.add({node, describe_outage(group, node), "three replicas"},
                   risk,
                   cluster::restart_risk_subject(group));
    }
  };
}

std::vector<ConditionResult> offline_accepted(const GateContext& context) {
  return check_stop_condition(
      "offline-accepted",
      context,
      "the plan accepts downtime for all streams that depend on " + context.step.node,
      unaccepted_risk_evaluator(cluster::kStreamOffline, context));
}

std::vector<ConditionResult> loss_accepted(const GateContext& context) {
  return check_stop_condition(
      "loss-accepted",
      context,
      "the plan accepts the loss of all memory-only data on " + context.step.node,
      unaccepted_risk_evaluator(cluster::kMemoryOnlyData, context));
}

}  // namespace

std::vector<Condition> quorum_conditions() {
  return {
      {"meta-quorum-without-node",
       "without the node, the JetStream meta group keeps a quorum of current peers",
       meta_quorum_without_node},
      {"raft-quorum-without-node",
       "without the node, every stream and consumer with three or more replicas keeps a quorum",
       raft_quorum_without_node},
      {"offline-accepted",
       "the plan allows the node's R1 and R2 streams to be offline while the node is down",
       offline_accepted},
      {"loss-accepted", "the plan accepts the loss of the node's memory-only data", loss_accepted}};
}

}  // namespace gates
