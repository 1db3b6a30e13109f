// SPDX-License-Identifier: Apache-2.0
#include "base/yaml_writer.h"
#include "gates/jetstream_context.h"

#include <fmt/core.h>

// Checks that the step's node can be stopped: the remaining peers of each Raft group keep the
// quorum, and data without another replica may be unavailable. A node that is already stopped is
// evaluated by what the other nodes report.
namespace gates {

namespace {

using cluster::RaftGroupView;

std::size_t quorum_size(std::size_t replicas) {
  return replicas / 2 + 1;
}

using StopEvaluator = std::function<void(ConditionResults&, const JetStreamContext&)>;

std::vector<ConditionResult> check_stop(const std::string& condition,
                                        const GateContext& context,
                                        const std::string& expected,
                                        const StopEvaluator& evaluate) {
  ConditionResults results(condition);
  if (context.step.node.empty()) {
    results.unknown("", "the step has no node", "a step with a node");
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

std::vector<ConditionResult> meta_quorum_without_node(const GateContext& context) {
  const auto& node = context.step.node;
  return check_stop(
      "meta-quorum-without-node",
      context,
      "the meta group has a quorum without " + node,
      [&](ConditionResults& results, const JetStreamContext& jetstream) {
        if (context.plan.policy.jetstream.accept_api_offline)
          return results.met("", "the plan accepts an unavailable JetStream API");
        const auto* members = find_domain_members(jetstream, context, node);
        if (!members) return;  // the node is in no meta group
        const auto meta = meta_view(context, jetstream, *members);
        if (!meta) {
          return results.not_met(
              "", "no server of this plan leads the meta group", "a leader in this plan");
        }
        std::vector<std::string> remaining;
        if (meta.leader != node) remaining.push_back(meta.leader);
        for (const auto& peer : meta.view->replicas) {
          if (peer.name != node && peer_problem(peer, meta.leader).empty())
            remaining.push_back(peer.name);
        }
        const auto size = static_cast<std::size_t>(meta.view->cluster_size);
        const bool is_accepted = size <= 2 && context.plan.policy.accept_interruption;
        if (is_accepted || remaining.size() >= quorum_size(size)) return;
        results.not_met(
            node,
            fmt::format("without it, the meta group of {} has {}", size, join_names(remaining)),
            fmt::format("{} current peers (or policy.jetstream.accept_api_offline)",
                        quorum_size(size)));
      });
}

void check_group(LimitedResults& problems,
                 const JetStreamContext& jetstream,
                 const std::string& key,
                 const RaftGroupView& group,
                 const std::string& node) {
  const auto* leader = group.leader();
  if (!leader) {
    problems.add(
        node, group.name() + " has no leader", "a leader, which knows the state of the replicas");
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
      fmt::format(
          "without it, {} of {} replicas has {}", group.name(), size, join_names(remaining)),
      fmt::format("{} current replicas", quorum_size(size)));
}

// Groups of one or two replicas always lose their quorum; offline-accepted evaluates them.
std::vector<ConditionResult> raft_quorum_without_node(const GateContext& context) {
  const auto& node = context.step.node;
  return check_stop("raft-quorum-without-node",
                    context,
                    "every stream and consumer has a quorum without " + node,
                    [&](ConditionResults& results, const JetStreamContext& jetstream) {
                      LimitedResults problems(results);
                      for (const auto& [key, group] : jetstream.groups) {
                        if (group.expected_replicas() > 2 && !is_accepted_unhealthy(context, group))
                          check_group(problems, jetstream, key, group, node);
                      }
                    });
}

// Returns whether a group of one or two replicas has one on the node. Does not count ephemeral
// consumers: once their server is back, they continue where they were (observed on 2.10.27).
bool goes_offline_with(const RaftGroupView& group, const std::string& node) {
  return group.expected_replicas() <= 2 && !group.is_ephemeral() && group.replica_on(node);
}

// Returns whether the only replica is in memory. A consumer that loses its state of delivered and
// acknowledged messages starts over and delivers all of them again, also without a durable name
// (observed on 2.9.10, 2.10.27 and 2.15.1).
bool is_lost_with_server(const RaftGroupView& group) {
  return group.is_in_memory() && group.expected_replicas() == 1 && !group.may_be_recreated();
}

bool is_lost_with_stream(const RaftGroupView& group) {
  const auto& stream = group.replicas.front().stream->config;
  return !group.consumer.empty() && stream.storage == "memory" && stream.num_replicas == 1;
}

// The name of an ephemeral consumer is usually a random one.
std::string as_pattern(const RaftGroupView& group) {
  auto stream = group.account + "/" + group.stream;
  if (group.consumer.empty()) return stream;
  return stream + "/" + (group.is_ephemeral() ? "*" : group.consumer);
}

bool is_accepted(const std::vector<std::string>& patterns, const RaftGroupView& group) {
  return plan::matches_asset(patterns, group.account, group.stream, group.consumer);
}

// Returns whether the consumer is covered by its stream; it is evaluated separately only if it has
// fewer replicas.
bool is_covered_by_stream(const RaftGroupView& group) {
  return !group.consumer.empty() &&
         group.expected_replicas() == group.replicas.front().stream->config.num_replicas;
}

std::vector<ConditionResult> offline_accepted(const GateContext& context) {
  const auto& node = context.step.node;
  const auto& policy = context.plan.policy.jetstream;
  return check_stop(
      "offline-accepted",
      context,
      "the plan accepts all streams that go offline with " + node,
      [&](ConditionResults& results, const JetStreamContext& jetstream) {
        if (context.plan.policy.accept_interruption)
          return results.met("", "the plan accepts the interruption");
        LimitedResults problems(results);
        for (const auto& [key, group] : jetstream.groups) {
          if (!goes_offline_with(group, node) || is_covered_by_stream(group)) continue;
          if (is_accepted(policy.accept_offline, group) || is_accepted(policy.accept_loss, group))
            continue;
          problems.add(node,
                       fmt::format("{} has {} and is offline while {} is",
                                   group.name(),
                                   group.expected_replicas() == 1 ? "its only replica there"
                                                                  : "two replicas",
                                   node),
                       fmt::format("three replicas, or policy.jetstream.accept_offline: {}",
                                   base::yaml_list({as_pattern(group)})));
        }
      });
}

std::string describe_loss(const RaftGroupView& group, const std::string& node) {
  if (group.consumer.empty()) {
    return fmt::format("{} has its {} messages only in the memory of {}",
                       group.name(),
                       group.replica_on(node)->stream->state.messages,
                       node);
  }
  return fmt::format("{} keeps its acknowledgments only in the memory of {} and would lose them",
                     group.name(),
                     node);
}

std::vector<ConditionResult> loss_accepted(const GateContext& context) {
  const auto& node = context.step.node;
  return check_stop("loss-accepted",
                    context,
                    "the plan accepts the loss of all memory-only data of " + node,
                    [&](ConditionResults& results, const JetStreamContext& jetstream) {
                      LimitedResults problems(results);
                      for (const auto& [key, group] : jetstream.groups) {
                        if (!group.replica_on(node) || !is_lost_with_server(group)) continue;
                        if (is_lost_with_stream(group)) continue;
                        if (is_accepted(context.plan.policy.jetstream.accept_loss, group)) continue;
                        problems.add(
                            node,
                            describe_loss(group, node),
                            fmt::format("three replicas, or policy.jetstream.accept_loss: {}",
                                        base::yaml_list({as_pattern(group)})));
                      }
                    });
}

}  // namespace

std::vector<Condition> quorum_conditions() {
  return {{"meta-quorum-without-node",
           "without the node, the JetStream meta group keeps a quorum of current peers",
           meta_quorum_without_node},
          {"raft-quorum-without-node",
           "without the node, every stream and consumer with three or more replicas keeps a quorum",
           raft_quorum_without_node},
          {"offline-accepted",
           "the plan accepts that the node's streams with one or two replicas go offline with it",
           offline_accepted},
          {"loss-accepted",
           "the plan accepts the loss of memory-only data of the node",
           loss_accepted}};
}

}  // namespace gates
