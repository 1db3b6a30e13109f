// SPDX-License-Identifier: Apache-2.0
#include "playbook/outage.h"

#include "playbook/forecast.h"
#include "playbook/large_clusters.h"
#include "playbook/maintenance.h"
#include "playbook/playbook.h"

#include <algorithm>
#include <cmath>

namespace playbook {

namespace {

// Measured with nats-server 2.10 to 2.15; see docs/benchmarks.md.
constexpr base::nanoseconds kRestartOfEmptyServer = std::chrono::seconds(1);
constexpr base::nanoseconds kBatchInLameDuckMode = std::chrono::milliseconds(500);

// Returns whether natsctl disconnects the node's clients before its lame duck mode.
bool is_drained(const plan::Plan& plan,
                const Steps& steps,
                const plan::ClusterView& view,
                const std::string& node) {
  const bool has_access =
      plan.system_auth || std::ranges::any_of(steps.list, [&](const Step& step) {
        return is_access_only(step) || (step.type().adds_temp_node() && view.can_share_temp_node);
      });
  const auto& server = view.nodes.at(node);
  return has_effect(steps, Effect::drains_server) && server.advertises &&
         can_drain_in_batches(plan.policy.drain, has_access, server.version);
}

// Clients move between servers during a run, so all those of the node's cluster count.
base::nanoseconds lame_duck_time(const plan::Plan& plan,
                                 const Steps& steps,
                                 const plan::ClusterView& view,
                                 const std::string& node) {
  const int peers = view.nodes.at(node).remotes;
  if (peers == 0) return {};  // natsctl stops the server right after notifying its clients

  int clients = 0;
  int clients_of_all_clusters = 0;
  auto failover = plan::Failover::immediate;
  for (const auto& [name, server] : view.nodes) {
    clients_of_all_clusters += server.clients;
    if (plan.cluster_of(name) != plan.cluster_of(node)) continue;
    clients += server.clients;
    failover = std::max(failover, server.failover);
  }

  const double remaining = std::ceil(static_cast<double>(clients) / peers) + clients_of_probe(plan);
  if (!is_drained(plan, steps, view, node) || has_many_clients(clients_of_all_clusters) ||
      failover == plan::Failover::unknown)
    return drain_time(plan.policy.drain, remaining);
  if (failover == plan::Failover::immediate) return {};

  // Once a client has returned to the server, the rest of its clients move in lame duck mode.
  base::nanoseconds total{};
  for (int batch = kFirstBatchInLameDuckMode, moved = 0; moved < remaining;
       moved += batch, batch *= 2)
    total += kBatchInLameDuckMode;
  return total;
}

}  // namespace

plan::ShortOutages find_short_outages(const plan::Plan& plan,
                                      const Steps& steps,
                                      const plan::ClusterView& view) {
  plan::ShortOutages outages;
  for (const auto& member : plan.nodes) {
    const auto& node = member.name;
    const auto& server = view.nodes.at(node);
    if (!server.jetstream || !server.downtime || maintains(steps, node)) continue;
    const auto outage = lame_duck_time(plan, steps, view, node) + kRestartOfEmptyServer +
                        *server.downtime + time_to_reopen_store(server);
    if (outage <= kMaxShortOutage) outages[node] = std::chrono::ceil<std::chrono::seconds>(outage);
  }
  return outages;
}

}  // namespace playbook
