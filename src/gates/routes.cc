// SPDX-License-Identifier: Apache-2.0
#include "cluster/snapshot_summary.h"
#include "gates/evaluation.h"

#include <map>
#include <string_view>

#include <fmt/core.h>

// Checks that all route connections between servers exist and are stable. A pair of servers of 2.10
// or later has one connection for each pool entry and one for the system account; with a 2.9
// server, or one without a pool, it has a single connection. Two servers with the same name keep
// disconnecting each other: both are healthy, but their routes are always new. Source: /routez and
// /varz of 2.9.10, 2.10.27 and 2.15.1; nats-server server/route.go, addRoute.
namespace gates {

namespace {

int count_connections(const nats::RoutePeers& routez) {
  int count = 0;
  for (const auto& peer : routez.peers)
    count += peer.connections;
  return count;
}

// Returns whether the server has a complete and stable route to any other. A problem with its other
// routes may then as well be caused by the network or by the other end.
bool has_sound_route(const GateContext& context, const cluster::Sample& sample) {
  for (const auto& peer : sample.routez->peers) {
    if (sample.previous_poll && peer.newest > sample.previous_poll->newest_route) continue;
    for (const auto& [name, other] : context.now.nodes) {
      if (other.varz && other.varz->server_id == peer.remote_id &&
          peer.in_pool >= cluster::expected_pool_size(*sample.varz, *other.varz))
        return true;
    }
  }
  return false;
}

// Missing routes are reported by full-mesh.
void check_pool(ConditionResults& results,
                const cluster::Sample& from,
                const std::string& peer,
                const nats::Varz& to,
                int connected) {
  const int expected = cluster::expected_pool_size(*from.varz, to);
  if (connected == 0 || connected >= expected) return;
  results.not_met(from.node,
                  fmt::format("{} of {} route connections to {}", connected, expected, peer),
                  "the whole pool",
                  "if the network is fine, restart one of these servers to refill the pool");
}

std::vector<ConditionResult> route_pools_complete(const GateContext& context) {
  ConditionResults results("route-pools-complete");
  const std::string expected = "every route pool is fully connected";
  const auto mesh = responsive_nodes(context);
  for (const auto* node : mesh) {
    const auto now = fresh_sample(context, node->name);
    if (!now || !now.sample->routez) {
      results.unknown(node->name, now ? "no /routez: " + now.sample->error : now.missing, expected);
      continue;
    }

    const auto before = results.size();
    std::map<std::string_view, int> in_pool;  // by server ID
    for (const auto& peer : now.sample->routez->peers)
      in_pool[peer.remote_id] = peer.in_pool;
    for (const auto* peer : mesh) {
      const auto other = fresh_sample(context, peer->name);
      if (other && peer != node && evaluates_route(context, node->name, peer->name))
        check_pool(results,
                   *now.sample,
                   peer->name,
                   *other.sample->varz,
                   in_pool[other.sample->varz->server_id]);
    }
    if (results.size() == before) {
      results.met(node->name,
                  fmt::format("{} connections", count_connections(*now.sample->routez)));
    } else if (!has_sound_route(context, *now.sample)) {
      results.blame_change();
    }
  }
  return results.take();
}

std::vector<ConditionResult> routes_stable(const GateContext& context) {
  ConditionResults results("routes-stable");
  const std::string expected = "stable routes";
  for (const auto* node : responsive_nodes(context)) {
    if (!evaluates_route(context, node->name, node->name)) continue;
    const auto now = fresh_sample(context, node->name);
    if (!now || !now.sample->routez) {
      results.unknown(node->name, now ? "no /routez: " + now.sample->error : now.missing, expected);
    } else if (!now.sample->previous_poll) {
      results.unknown(node->name, "only one sample so far", expected);
    } else {
      const auto newest = cluster::newest_route(*now.sample);
      const auto previous = now.sample->previous_poll->newest_route;
      results.add(node->name,
                  newest <= previous,
                  newest <= previous ? "no new route" : "a route has just reconnected",
                  expected);
      if (newest > previous && !has_sound_route(context, *now.sample)) results.blame_change();
    }
  }
  return results.take();
}

}  // namespace

std::vector<Condition> route_conditions() {
  return {{"route-pools-complete",
           "every route pool is fully connected, if both servers use pools",
           route_pools_complete},
          {"routes-stable",
           "no route has reconnected since the previous sample; routes flap if two servers have "
           "the same name",
           routes_stable}};
}

}  // namespace gates
