// SPDX-License-Identifier: Apache-2.0
#include "actions/action_factories.h"
#include "base/text.h"
#include "cluster/leaders.h"

#include <fmt/core.h>

// rebalance-leaders: distributes the leaders of streams evenly, since after a rolling upgrade the member
// restarted first leads most groups. Moves leaders from the server with the most to the one with
// the fewest until they differ by at most one. Where servers choose the next leader themselves,
// moves only those that exceed the average by more than one. Best effort: leaders that cannot be
// moved stay and are not an error.
//
// Consumers keep their leaders. A change loses their waiting pull requests, after which a client may
// receive nothing for 30 s (observed with nats.js 3.4.0).
namespace actions {

namespace {

using base::Result;

constexpr base::nanoseconds kElectionDuration = std::chrono::seconds(1);
// Servers before 2.11 choose the new leader themselves; more rounds gain little.
constexpr int kRounds = 3;

std::map<std::string, std::vector<std::string>> by_leader(const Context& context,
                                                          const cluster::LeaderOverview& leaders,
                                                          const std::string& domain) {
  std::map<std::string, std::vector<std::string>> led;
  for (const auto& node : context.plan.nodes) {
    const auto* sample = leaders.snapshot.find(node.name);
    if (sample && cluster::has_jetstream(*sample) && cluster::domain_of(*sample) == domain)
      led[node.name] = leaders.led_by(node.name);
  }
  for (auto& [node, keys] : led)
    std::erase_if(keys, [&](const auto& key) { return !leaders.groups.at(key).consumer.empty(); });
  return led;
}

std::string describe_leaders(const std::map<std::string, std::vector<std::string>>& led) {
  std::vector<std::string> parts;
  for (const auto& [node, keys] : led)
    parts.push_back(fmt::format("{} {}", node, keys.size()));
  return base::join(parts, ", ");
}

// Runs one round, in which each server with too many leaders transfers the surplus. Returns the
// number of leaders moved.
int move_surplus_leaders(cluster::JetStreamApi& api,
                         const Context& context,
                         const cluster::LeaderOverview& leaders,
                         const std::string& domain) {
  auto led = by_leader(context, leaders, domain);
  std::size_t all = 0;
  for (const auto& [node, keys] : led)
    all += keys.size();
  const auto average = all / std::max<std::size_t>(led.size(), 1);
  int moved = 0;
  for (auto& [node, keys] : led) {
    const bool has_placement = cluster::supports_placement(leaders.snapshot, node);
    for (const auto& key : std::vector<std::string>(keys)) {
      if (!has_placement && keys.size() <= average + 1) break;
      const auto& group = leaders.groups.at(key);
      const auto least_loaded =
          std::min_element(led.begin(), led.end(), [&](const auto& a, const auto& b) {
            const bool has_a = group.replica_on(a.first) != nullptr;
            const bool has_b = group.replica_on(b.first) != nullptr;
            return has_a != has_b ? has_a : a.second.size() < b.second.size();
          });
      if (!group.replica_on(least_loaded->first) || least_loaded->second.size() + 1 >= keys.size())
        continue;
      const auto leader = api.leader_of(group);
      if (!leader || *leader != node) continue;
      if (!api.step_down(group, has_placement ? least_loaded->first : "")) continue;
      least_loaded->second.push_back(key);
      std::erase(keys, key);
      ++moved;
    }
  }
  return moved;
}

Result<void> rebalance_domain(Context& context,
                              cluster::LeaderOverview leaders,
                              const std::string& domain) {
  auto api = cluster::open_api(context.plan, context.poller, leaders.snapshot, domain);
  if (!api) {
    context.report_progress(api.error().what + "; leaders are not rebalanced");
    return {};
  }
  for (int round = 0; round < kRounds; ++round) {
    if (move_surplus_leaders(*api, context, leaders, domain) == 0) break;
    TRY(context.pause(kElectionDuration));
    leaders = cluster::find_leaders(context.poller);
  }
  context.report_progress(fmt::format("JetStream leaders{}: {}",
                                      domain.empty() ? "" : " of domain " + domain,
                                      describe_leaders(by_leader(context, leaders, domain))));
  return {};
}

Result<void> apply(Context& context) {
  const auto leaders = cluster::find_leaders(context.poller);
  std::set<std::string> domains;
  for (const auto& [key, group] : leaders.groups)
    domains.insert(group.domain);
  for (const auto& domain : domains)
    TRY(rebalance_domain(context, leaders, domain));
  return {};
}

}  // namespace

Action rebalance_leaders() {
  return {.name = "rebalance-leaders", .apply = apply};
}

}  // namespace actions
