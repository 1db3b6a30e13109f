// SPDX-License-Identifier: Apache-2.0
#include "clients/client_balance.h"

#include "base/text.h"
#include "base/workers.h"
#include "cluster/client_library.h"
#include "playbook/drain_policy.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <vector>

#include <fmt/format.h>

namespace clients {

bool is_application(const nats::ConnInfo& client) {
  return cluster::has_attempted_auth(client) && !cluster::is_natsctl_client(client) &&
         !cluster::is_leaf_node(client);
}

base::Result<std::vector<nats::ConnInfo>> movable_clients(const cluster::Poller& poller,
                                                          const std::string& node) {
  auto clients = TRY(poller.clients(node));
  std::erase_if(clients, std::not_fn(is_application));
  return clients;
}

base::Result<Load> clients_by_node(const cluster::Poller& poller,
                                   const plan::Plan& plan,
                                   const std::string& cluster) {
  constexpr std::size_t kMaxThreads = 16;
  const auto nodes = plan.nodes_of_cluster(cluster);
  auto lists = base::map_concurrently(
      nodes, kMaxThreads, [&](const auto* node) { return movable_clients(poller, node->name); });
  Load load;
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    if (!lists[i]) return std::move(lists[i]).error().in(nodes[i]->name);
    load[nodes[i]->name] = static_cast<int>(lists[i]->size());
  }
  return load;
}

int total_of(const Load& load) {
  int total = 0;
  for (const auto& [node, count] : load)
    total += count;
  return total;
}

Load excess(const Load& load) {
  if (load.empty()) return {};
  const double mean = total_of(load) / static_cast<double>(load.size());
  constexpr double kMaxOverMean = 1.2;
  constexpr double kRoundingError = 1e-9;
  const double limit = std::ceil(mean * kMaxOverMean - kRoundingError);
  if (std::ranges::all_of(load, [&](const auto& one) { return one.second <= limit; })) return {};

  // Aiming below the limit allows for clients that reconnect to the same server, and aiming above
  // the mean avoids disconnects. In a large cluster, a further round costs more than those.
  const bool is_large = playbook::has_many_clients(total_of(load));
  const double halfway = std::max(std::ceil(mean), std::floor((mean + limit) / 2));
  const int target = static_cast<int>(is_large ? mean : halfway);
  Load result;
  for (const auto& [node, count] : load) {
    if (count > (is_large ? limit : target)) result[node] = count - target;
  }
  return result;
}

bool is_worth_balancing(const Load& load) {
  constexpr int kHandful = 5;
  const auto has_most = [&](const auto& server) {
    return server.second > kHandful && 3 * server.second > 2 * total_of(load);
  };
  return total_of(excess(load)) > kHandful || std::ranges::any_of(load, has_most);
}

std::vector<nats::ConnInfo> quietest_first(std::vector<nats::ConnInfo> clients) {
  const auto rate = [](const nats::ConnInfo& client) {
    const std::chrono::duration<double> age = client.last_activity - client.start;
    return static_cast<double>(client.out_msgs) / std::max(age.count(), 1.0);
  };
  std::stable_sort(clients.begin(), clients.end(), [&](const auto& one, const auto& other) {
    return rate(one) < rate(other);
  });
  return clients;
}

std::string describe_load(const Load& load) {
  constexpr std::size_t kMaxNamedServers = 7;
  if (load.size() > kMaxNamedServers) {
    const auto [least, most] = std::ranges::minmax_element(load, {}, &Load::value_type::second);
    return fmt::format("{} to {} per server", least->second, most->second);
  }
  std::vector<std::string> parts;
  for (const auto& [node, count] : load)
    parts.push_back(fmt::format("{} {}", node, count));
  return base::join(parts, ", ");
}

}  // namespace clients
