// SPDX-License-Identifier: Apache-2.0
#include "actions/clients/rate_mover.h"

#include "actions/common/query_servers.h"
#include "cluster/snapshot_summary.h"
#include "config/authentication_cost.h"
#include "playbook/drain_policy.h"

#include <algorithm>

#include <fmt/core.h>

// Each interval disconnects some clients and then reads every server's connection count. A drop in
// the cluster-wide total estimates how many clients are still offline. Two controls set the pace:
// ReconnectWindow suspends disconnects while too many clients are offline, and DisconnectRate slows
// them down while a server has an authentication backlog.
namespace actions {

namespace {

clients::DisconnectRate initial_rate(const Context& context, bool is_authentication_costly) {
  const auto view = cluster::observe(context.plan, context.poller.cached());
  double most_clients = 0;
  for (const auto& [name, server] : view.nodes)
    most_clients = std::max({most_clients,
                             static_cast<double>(server.clients),
                             playbook::estimate_clients_to_drain(context.plan, view, name)});
  const auto max = playbook::max_disconnect_rate(context.plan.policy.drain, most_clients);
  return {is_authentication_costly ? clients::DisconnectRate::kSafeRate : max, max};
}

}  // namespace

RateMover::RateMover(const Context& context, IfEmptied if_emptied)
    : context_(context),
      if_emptied_(if_emptied),
      servers_(responsive_servers(context.poller.cached())),
      is_authentication_costly_(config::has_costly_authentication(context.plan)),
      rate_(initial_rate(context, is_authentication_costly_)) {}

base::Result<clients::Load> RateMover::count_connections() const {
  auto responses = query_servers(servers_, [&](const std::string& server) {
    return context_.poller.request(server, cluster::MonitoringEndpoint::varz, {});
  });
  clients::Load load;
  for (std::size_t i = 0; i < servers_.size(); ++i) {
    if (!responses[i]) return std::move(responses[i]).error().in(servers_[i]);
    load[servers_[i]] = static_cast<int>((*responses[i])["connections"].integer());
  }
  return load;
}

// Returns whether another server has an authentication backlog. /varz also counts unauthenticated
// connections, so this inspects the newest connections in /connz.
bool RateMover::has_backlog(const clients::Load& load, const std::string& drained) const {
  constexpr int kNewest = 256;
  if (!is_authentication_costly_) return false;
  const auto backlogs =
      query_servers(servers_, [&](const std::string& server) -> base::Result<bool> {
        if (server == drained || load.at(server) == 0) return false;
        const auto options = base::Json::object(
            {{"auth", true}, {"offset", std::max(0, load.at(server) - kNewest)}});
        const auto response =
            TRY(context_.poller.request(server, cluster::MonitoringEndpoint::connz, options));
        return clients::has_authentication_backlog(TRY(nats::Connz::from_json(response)));
      });
  // A server that does not respond in time is overloaded as well.
  return std::ranges::any_of(backlogs, [](const auto& backlog) { return !backlog || *backlog; });
}

base::Result<clients::Arrivals> RateMover::move(const std::string& node,
                                                const Clients& batch,
                                                const Disconnect& disconnect,
                                                base::Time deadline) {
  auto load = TRY(count_connections());
  const int initial_total = clients::total_of(load);
  const int initial_on_node = load[node];
  clients::ReconnectWindow window(initial_total);

  int budget = 0;  // clients that may have left the node so far
  int sent = 0;
  const auto is_finished_early = [&] {
    return if_emptied_ == IfEmptied::finish && load[node] == 0;
  };
  base::Wait wait{.interval = std::chrono::milliseconds(1)};
  const auto run_interval = [&]() -> base::Result<bool> {
    const auto started = context_.clock.now();
    const auto next = batch.begin() + sent;
    const int left = started < deadline ? static_cast<int>(batch.end() - next) : 0;
    const int allowed = left > 0 && window.is_open() ? rate_.next(has_backlog(load, node)) : 0;
    // After its grace period, a server in lame duck mode disconnects clients too.
    budget += allowed;
    const int count =
        std::clamp(budget - (initial_on_node - load[node]), 0, std::min(left, allowed));
    if (count > 0) TRY(disconnect({next, next + count}));
    TRY(context_.pause(
        std::max(base::nanoseconds(), started + clients::kRateInterval - context_.clock.now())));

    load = TRY(count_connections());
    // Clients may have moved to a server that natsctl cannot see.
    sent += count;
    window.update(
        std::max({sent, initial_on_node - load[node], window.disconnected()}) -
            window.disconnected(),
        context_.plan.has_unmonitored_servers() ? initial_total : clients::total_of(load));
    wait.progress = fmt::format("{}: moving clients, {} still connected", node, load[node]);
    return is_finished_early() || window.is_stalled() ||
           ((count == left || load[node] == 0) && window.has_settled());
  };
  TRY(context_.wait_until(wait, run_interval));

  const int missing =
      window.has_settled() || is_finished_early() ? 0 : std::min(window.offline(), sent);
  const int reconnected = window.disconnected() - missing;
  const int returned =
      std::clamp(load[node] - initial_on_node + window.disconnected(), 0, reconnected);
  const auto last = batch.begin() + sent;
  // Unrelated clients also connect to the node, so only a majority is evidence that clients return.
  return clients::Arrivals{.moved = reconnected - returned,
                           .returned = 2 * returned > reconnected ? returned : 0,
                           .missing = {last - missing, last}};
}

}  // namespace actions
