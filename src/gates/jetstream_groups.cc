// SPDX-License-Identifier: Apache-2.0
#include "base/text.h"
#include "cluster/restart_risks.h"
#include "gates/jetstream_context.h"

#include <fmt/core.h>

// Checks that the Raft group of every stream and consumer is complete. In a cluster of five, a
// group of three that lost two servers has no leader while /healthz returns 200 on all remaining
// servers; only the group's entry in /jsz shows it (observed on 2.10.27 and 2.15.1).
namespace gates {

namespace {

using cluster::RaftGroupView;

// Lists the leader according to each replica, e.g. "B reports none, D reports A".
std::string describe_reported_leaders(const RaftGroupView& group) {
  std::vector<std::string> reports;
  for (const auto& replica : group.replicas) {
    const auto& leader = replica.reported_leader();
    reports.push_back(fmt::format("{} reports {}", replica.node, leader.empty() ? "none" : leader));
  }
  return base::join(reports, ", ");
}

struct GroupProblem {
  std::string node;
  std::string actual;
  std::string expected;
};

using GroupProblems = std::vector<GroupProblem>;
using GroupEvaluator = GroupProblems (*)(const JetStreamContext&,
                                         const std::string& key,
                                         const RaftGroupView&);

// Evaluates every group. Exemptions are expensive to check, so only failing groups are checked.
std::vector<ConditionResult> check_groups(const std::string& condition,
                                          const GateContext& context,
                                          const std::string& expected,
                                          GroupEvaluator evaluate) {
  const auto check_all = [&](ConditionResults& results, const JetStreamContext& jetstream) {
    LimitedResults limited(results);
    for (const auto& [key, group] : *jetstream.groups) {
      const auto problems = evaluate(jetstream, key, group);
      if (problems.empty() || cluster::is_known_unhealthy(context.plan, group) ||
          may_be_incomplete(jetstream, key))
        continue;
      for (const auto& problem : problems)
        limited.add(problem.node, problem.actual, problem.expected);
    }
  };
  return check_jetstream(
      ConditionResults(condition), make_jetstream_context(context), expected, check_all);
}

GroupProblems find_missing_leader(const JetStreamContext&,
                                  const std::string&,
                                  const RaftGroupView& group) {
  if (group.leader()) return {};
  return {{"",
           fmt::format("{} has no leader: {}", group.name(), describe_reported_leaders(group)),
           "a leader"}};
}

GroupProblems find_missing_replicas(const JetStreamContext&,
                                    const std::string&,
                                    const RaftGroupView& group) {
  const auto* leader = group.leader();
  if (!leader) return {};  // reported by raft-groups-have-leader
  const auto replicas = leader->replicas().size() + 1;
  const auto expected = static_cast<std::size_t>(group.expected_replicas());
  if (replicas == expected) return {};
  return {{leader->node,
           fmt::format("{} has {}", group.name(), base::count_of(replicas, "replica")),
           std::to_string(expected)}};
}

GroupProblems find_lagging_replicas(const JetStreamContext& jetstream,
                                    const std::string& key,
                                    const RaftGroupView& group) {
  const auto* leader = group.leader();
  if (!leader) return {};
  GroupProblems problems;
  for (const auto& peer : leader->replicas()) {
    if (const auto problem = replica_problem(jetstream, key, group, peer); !problem.empty())
      problems.push_back(
          {peer.name, group.name() + ": " + problem, "a current replica, active within 3s"});
  }
  return problems;
}

std::vector<ConditionResult> raft_groups_have_leader(const GateContext& context) {
  return check_groups("raft-groups-have-leader",
                      context,
                      "every stream and consumer has a leader",
                      find_missing_leader);
}

std::vector<ConditionResult> replicas_complete(const GateContext& context) {
  return check_groups("replicas-complete",
                      context,
                      "no stream or consumer is missing a replica",
                      find_missing_replicas);
}

std::vector<ConditionResult> replicas_current(const GateContext& context) {
  return check_groups(
      "replicas-current", context, "every replica is current", find_lagging_replicas);
}

}  // namespace

std::vector<Condition> jetstream_group_conditions() {
  return {{"raft-groups-have-leader",
           "every stream and consumer has a running leader",
           raft_groups_have_leader},
          {"replicas-complete",
           "every stream and consumer has its configured number of replicas",
           replicas_complete},
          {"replicas-current",
           "every leader reports its replicas as current and active within 3 s",
           replicas_current}};
}

}  // namespace gates
