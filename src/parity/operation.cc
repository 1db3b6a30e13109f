// SPDX-License-Identifier: Apache-2.0
#include "parity/operation.h"

#include <algorithm>

namespace parity {

Operations operations_for(const Usage& usage, int api_level) {
  auto all = core_operations(usage);
  if (usage.has_jetstream) {
    all.append_range(stream_operations());
    all.append_range(consumer_operations());
    all.append_range(copy_operations());
    all.append_range(cluster_operations(usage));
  }
  if (usage.has_mqtt) all.append_range(mqtt_operations());
  std::erase_if(all, [&](const Operation& one) { return one.api_level > api_level; });
  return all;
}

// Tags decide which version leads a stream and its consumers, so no leader has to be moved.
std::vector<Layout> layouts_of(Spread spread, const Usage& usage) {
  if (!usage.is_clustered) {
    if (spread == Spread::mixed_stream) return {};
    if (spread < Spread::both_stores || spread == Spread::streams) return {Layout()};
    return {Layout(), {.text = "on a memory stream", .storage = "memory"}};
  }

  const Layout route{"across a route", 0, 1};
  const Layout single{"on an R1 stream", 0, 0, "server:0"};
  const Layout replicated{"on a replicated stream", 1, 2, "pair", 2};
  const Layout memory{"on a memory stream", 2, 0, "server:1", 1, "memory"};
  switch (spread) {
    case Spread::one_route:
      return {route};
    case Spread::all_routes:
      return {{"on one server", 0, 0},
              route,
              {"from a new server to an old one", 1, 2},
              {"from an old server to a new one", 2, 1}};
    case Spread::one_stream:
      return {single};
    case Spread::both_stores:
      return {single, memory};
    case Spread::streams:
      return {single, replicated};
    case Spread::all_stores:
      return {single, replicated, memory};
    case Spread::all_streams:
      return {single, replicated, memory, {"on an old server's stream", 0, 1, "server:2"}};
    case Spread::mixed_stream:
      return {{"with replicas on both versions", 0, 1, "", 3}};
  }
  return {};
}

}  // namespace parity
