// SPDX-License-Identifier: Apache-2.0
#include "playbook/outage.h"

#include "playbook/forecast.h"
#include "playbook/maintenance.h"
#include "playbook/playbook.h"
#include "rules/scaling.h"

#include <algorithm>

namespace playbook {

namespace {

// Measured with nats-server 2.10 to 2.15; see tests/bench/README.md.
constexpr base::nanoseconds kRestartOfEmptyServer = std::chrono::seconds(1);
constexpr base::nanoseconds kBatchInLameDuckMode = std::chrono::milliseconds(500);

// Returns how long the streams of the node are offline in lame duck mode.
base::nanoseconds lame_duck_time(const plan::Plan& plan,
                                 const Steps& steps,
                                 const plan::ClusterView& view,
                                 const std::string& node) {
  // natsctl stops a single server right after notifying its clients.
  if (view.nodes.at(node).remotes == 0) return {};
  if (rules::Behavior("lame-duck-stops-jetstream").is_missing_in(view.nodes.at(node).version))
    return {};

  auto failover = plan::Failover::immediate;
  for (const auto& [name, server] : view.nodes) {
    if (plan.cluster_of(name) == plan.cluster_of(node))
      failover = std::max(failover, server.failover);
  }

  const double remaining = estimate_clients_to_drain(plan, view, node);
  if (predict_drain_method(plan, steps, view, node) != DrainMethod::batches ||
      failover == plan::Failover::unknown)
    return drain_time(plan.policy.drain, DrainMethod::lame_duck_mode, remaining);
  if (failover == plan::Failover::immediate) return {};

  // Once a client has returned to the server, the rest of its clients move in lame duck mode.
  base::nanoseconds total{};
  for (int batch = kFirstBatchInLameDuckMode, moved = 0; moved < remaining;
       moved += batch, batch *= 2)
    total += kBatchInLameDuckMode;
  return total;
}

}  // namespace

plan::ShortOutages find_unscaled_members(const plan::Plan& plan, const plan::ClusterView& view) {
  plan::ShortOutages outages;
  std::set<std::string> versions = {plan.release.version};
  for (const auto& [name, node] : view.nodes) {
    if (!node.jetstream) continue;
    versions.insert(node.version);
    if (plan.is_member(name) && node.remotes > 0) outages[name] = kOutageNotEstimated;
  }
  if (plan.policy.jetstream.keep_online ||
      rules::find_scaling_obstacle({.running = versions, .is_avoidable = true}).empty())
    return {};
  return outages;
}

plan::ShortOutages find_short_outages(const plan::Plan& plan,
                                      const Steps& steps,
                                      const plan::ClusterView& view) {
  auto outages = find_unscaled_members(plan, view);
  for (const auto& member : plan.nodes) {
    const auto& node = member.name;
    const auto& server = view.nodes.at(node);
    if (!server.jetstream || !server.downtime || maintains(steps, node)) continue;
    const auto restart = kRestartOfEmptyServer + *server.downtime + time_to_reopen_store(server);
    const auto outage = lame_duck_time(plan, steps, view, node) + restart;
    if (outage <= kMaxShortOutage || (restart > kMaxShortOutage && outages.contains(node)))
      outages[node] = std::chrono::ceil<std::chrono::seconds>(outage);
  }
  return outages;
}

bool is_outage_expected(const plan::ShortOutages& outages, const std::string& node) {
  const auto at = outages.find(node);
  return at != outages.end() && at->second <= kMaxShortOutage;
}

}  // namespace playbook
