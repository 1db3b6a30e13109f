// SPDX-License-Identifier: Apache-2.0
#include "playbook/drain_policy.h"

#include "playbook/playbook.h"
#include "rules/behavior.h"

#include <chrono>
#include <cmath>

namespace playbook {

namespace {

using namespace std::chrono_literals;
using base::nanoseconds;

// Mean jitter factor: a pause is a uniformly random part of the maximum, but at least half of it.
constexpr double kJitter = 0.625;

// The server waits for the grace period, then spreads the disconnects over the rest of the lame duck
// duration, at most one second apart.
// Source: nats-server server/server.go lameDuckMode; measured on 2.9.10, 2.10.27, 2.15.1.
nanoseconds lame_duck_drain_time(const plan::Policy::Drain& drain, double clients) {
  const std::chrono::duration<double> pacing = std::max(drain.duration - drain.grace, 0ns);
  const double pause = kJitter * std::min(1.0, pacing.count() / clients);
  return drain.grace + base::milliseconds(std::lround(1000 * pause * std::max(clients - 1, 0.0)));
}

// Fitted to rehearsals with 40 to 1,000 clients per drain. The size of the batches doubles.
nanoseconds batched_drain_time(const plan::Policy::Drain& drain, double clients) {
  const double seconds = 1.5 + 0.3 * std::log2(clients + 1) + 0.0025 * clients;
  return std::min<nanoseconds>(base::milliseconds(std::lround(1000 * seconds)), drain.duration);
}

}  // namespace

double max_disconnect_rate(const plan::Policy::Drain& drain, double clients) {
  constexpr double kMinRate = 20;
  const std::chrono::duration<double> pacing = drain.duration - drain.grace;
  return std::max(kMinRate, clients / (kJitter * std::max(pacing.count(), 1.0)));
}

DrainMethod choose_drain_method(std::int64_t total_clients, bool has_costly_authentication) {
  if (!has_many_clients(total_clients)) return DrainMethod::batches;
  return has_costly_authentication ? DrainMethod::rate : DrainMethod::steady_rate;
}

bool can_disconnect_clients(const std::string& version) {
  return rules::Behavior("kick-request").is_in(version);
}

bool can_drain_in_batches(const plan::Policy::Drain& drain,
                          bool has_access,
                          const std::string& version) {
  return has_access && drain.adaptive && can_disconnect_clients(version);
}

DrainMethod predict_drain_method(const plan::Plan& plan,
                                 const Steps& steps,
                                 const plan::ClusterView& view,
                                 const std::string& node) {
  const bool has_access =
      plan.system_auth || std::ranges::any_of(steps.list, [&](const Step& step) {
        return is_access_only(step) || (step.type().adds_temp_node() && view.can_share_temp_node);
      });
  const auto server = plan.is_member(node) && view.nodes.contains(node)
                          ? view.nodes.at(node)
                          : plan::NodeView{.version = plan.release.version};
  const bool can_move = has_access && server.advertises && has_effect(steps, Effect::drains_server);
  return can_drain_in_batches(plan.policy.drain, can_move, server.version)
             ? choose_drain_method(view.total_clients(), view.has_costly_authentication)
             : DrainMethod::lame_duck_mode;
}

double estimate_clients_to_drain(const plan::Plan& plan,
                                 const plan::ClusterView& view,
                                 const std::string& node) {
  constexpr int kProbeClients = 3;  // on each server; see probe/traffic_probe.h
  double clients = 0;
  int servers = 0;
  for (const auto& [name, server] : view.nodes) {
    if (plan.cluster_of(name) != plan.cluster_of(node)) continue;
    clients += server.clients;
    if (plan.is_member(name)) ++servers;
  }
  return std::ceil(clients / std::max(servers - 1, 1)) + (plan.probe ? kProbeClients : 0);
}

nanoseconds drain_time(const plan::Policy::Drain& drain, DrainMethod method, double clients) {
  constexpr nanoseconds kRampUp = 30s;  // see clients/disconnect_rate.h
  constexpr nanoseconds kReactionAndReconnect = 4s;
  if (clients < 1) return {};
  if (method == DrainMethod::lame_duck_mode) return lame_duck_drain_time(drain, clients);
  if (method == DrainMethod::batches || clients <= kMaxIndividualMoves)
    return batched_drain_time(drain, clients);
  return (method == DrainMethod::rate ? kRampUp : kReactionAndReconnect) +
         base::milliseconds(std::lround(1000 * clients / max_disconnect_rate(drain, clients)));
}

}  // namespace playbook
