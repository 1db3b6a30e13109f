// SPDX-License-Identifier: Apache-2.0
#include "cluster/leader_moves.h"

#include "rules/behavior.h"

#include <algorithm>
#include <cmath>
#include <utility>

namespace cluster {

namespace {

constexpr double kMaxLeadersOverMean = 1.2;
// Lame duck mode moves a few leaders within milliseconds. With a hundred, the elections delay each
// other, and streams drop publishes without a response.
constexpr std::size_t kMaxQuickTransfers = 30;

// Returns the node of the follower with the lowest rank.
template <class Rank>
std::string best_follower(const RaftGroupView& group, const Rank& rank) {
  const auto* leader = group.leader();
  const std::string* best = nullptr;
  for (const auto& replica : group.replicas) {
    if (&replica != leader && (!best || rank(replica.node) < rank(*best))) best = &replica.node;
  }
  return best ? *best : std::string();
}

}  // namespace

// A consumer with a backlog counts as in use even without a pull request, because an earlier leader
// move may have dropped that request.
bool is_in_use(const RaftGroupView& group) {
  const auto* consumer = group.leader()->consumer;
  return !consumer || consumer->num_waiting > 0 ||
         (consumer->num_pending > 0 && consumer->delivered.consumer_seq > 0);
}

LeaderMoves moves_before_stop(const Snapshot& now,
                              const RaftGroups& groups,
                              const std::string& node,
                              const std::vector<std::string>& later) {
  std::map<std::string, int> urgency;  // higher: restarts sooner; 0: no restart left
  for (const auto& name : later)
    urgency.emplace(name, static_cast<int>(later.size() - urgency.size()));
  std::map<std::string, int> received;
  const auto rank = [&](const std::string& name) {
    return std::pair(urgency[name], received[name]);
  };

  std::vector<const RaftGroupView*> led;
  for (const auto& [key, group] : groups) {
    const auto* leader = group.leader();
    if (leader && leader->node == node && !leader->replicas().empty()) led.push_back(&group);
  }

  LeaderMoves moves;
  for (const auto* group : led) {
    if (supports_placement(now, node)) {
      ++received[moves[group->key()] = best_follower(*group, rank)];
    } else if (group->consumer.empty() ? led.size() > kMaxQuickTransfers : is_in_use(*group)) {
      moves[group->key()] = "";
    }
  }
  return moves;
}

std::map<std::string, int> count_leaders(const std::vector<const RaftGroupView*>& groups) {
  std::map<std::string, int> counts;
  for (const auto* group : groups) {
    for (const auto& replica : group->replicas)
      counts[replica.node] += &replica == group->leader() ? 1 : 0;
  }
  return counts;
}

LeaderMoves moves_to_balance(const Snapshot& now, std::vector<const RaftGroupView*> groups) {
  std::erase_if(groups, [](const auto* group) { return !group->leader(); });
  if (groups.empty()) return {};

  auto counts = count_leaders(groups);
  const double mean = static_cast<double>(groups.size()) / static_cast<double>(counts.size());
  const double limit = std::max(std::ceil(mean), mean * kMaxLeadersOverMean);

  std::stable_partition(
      groups.begin(), groups.end(), [](const auto* group) { return !is_in_use(*group); });
  LeaderMoves moves;
  for (const auto* group : groups) {
    const auto& from = group->leader()->node;
    const auto to = best_follower(*group, [&](const std::string& name) { return counts[name]; });
    if (to.empty() || counts[from] <= limit || counts[to] + 1 >= counts[from]) continue;
    --counts[from];
    ++counts[to];
    moves[group->key()] = supports_placement(now, from) ? to : "";
  }
  return moves;
}

bool supports_placement(const Snapshot& snapshot, const std::string& node) {
  return rules::Behavior("preferred-leader").is_in(snapshot.find(node)->varz->version);
}

}  // namespace cluster
