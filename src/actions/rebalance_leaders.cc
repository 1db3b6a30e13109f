// SPDX-License-Identifier: Apache-2.0
#include "actions/action_factories.h"
#include "actions/jetstream/for_each_group.h"
#include "actions/jetstream/replicas.h"
#include "base/text.h"
#include "cluster/leader_moves.h"

#include <fmt/core.h>

// rebalance-leaders: distributes leaders evenly, since the member that was restarted last leads
// nothing after a rolling upgrade. Streams and consumers are balanced separately in each cluster.
// R1 groups cannot move, but count toward their server's load. This is a best-effort step.
namespace actions {

namespace {

using base::Result;

constexpr base::nanoseconds kElectionDuration = std::chrono::seconds(1);
// Before 2.11, each round moves about half of the surplus to the right server.
constexpr int kMaxRounds = 12;

// Returns the groups that are balanced together, by their description.
std::map<std::string, Groups> partition_by_kind(const plan::Plan& plan,
                                                const cluster::RaftGroups& groups) {
  const bool has_several_clusters = plan.clusters().size() > 1;
  std::map<std::string, Groups> kinds;
  for (const auto& [key, group] : groups) {
    std::string kind = group.consumer.empty() ? "stream leaders" : "consumer leaders";
    if (has_several_clusters) kind += " of " + plan.cluster_of(group.replicas.front().node);
    kinds[kind].push_back(&group);
  }
  return kinds;
}

// Returns whether any leader has stepped down.
Result<bool> move_surplus_leaders(const Context& context,
                                  const cluster::Snapshot& now,
                                  const cluster::RaftGroups& all) {
  cluster::LeaderMoves moves;
  for (const auto& [kind, groups] : partition_by_kind(context.plan, all))
    moves.merge(cluster::moves_to_balance(now, groups));
  const auto accepted = request_step_downs(context, all, moves);
  if (!accepted && accepted.error().code == base::ErrorCode::canceled) return accepted.error();
  return !accepted || *accepted > 0;
}

Result<Failures> balance_leaders(const Context& context) {
  cluster::Snapshot now;
  cluster::RaftGroups all;  // points into `now`
  for (int round = 0;; ++round) {
    now = context.poller.fetch();
    all = cluster::raft_groups(now);
    if (round == kMaxRounds || !TRY(move_surplus_leaders(context, now, all))) break;
    base::report_progress(fmt::format("round {}: waiting for leader elections", round + 1));
    TRY(context.pause(kElectionDuration));
  }
  for (const auto& [kind, groups] : partition_by_kind(context.plan, all)) {
    std::vector<std::string> counts;
    for (const auto& [node, count] : cluster::count_leaders(groups))
      counts.push_back(fmt::format("{} {}", node, count));
    context.add_note(kind + ": " + base::join(counts, ", "));
  }
  return Failures();
}

Result<void> try_balance_leaders(Context& context) {
  return run_best_effort(context, {.failure = "leaders not balanced", .attempt = [&] {
                                     return balance_leaders(context);
                                   }});
}

}  // namespace

Action rebalance_leaders() {
  return {.name = "rebalance-leaders", .apply = try_balance_leaders};
}

}  // namespace actions
