// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/workers.h"
#include "cluster/sample.h"

#include <string>
#include <vector>

namespace actions {

// Returns the names of the nodes that responded in `snapshot`, leaving out `except`.
inline std::vector<std::string> responsive_servers(const cluster::Snapshot& snapshot,
                                                   const std::string& except = {}) {
  std::vector<std::string> names;
  for (const auto& [name, sample] : snapshot.nodes) {
    if (sample.varz && name != except) names.push_back(name);
  }
  return names;
}

// Calls `ask` concurrently for each server, and returns the results in the order of `servers`.
template <class Ask>
auto query_servers(const std::vector<std::string>& servers, const Ask& ask) {
  constexpr std::size_t kMaxThreads = 16;
  return base::map_concurrently(servers, kMaxThreads, ask);
}

}  // namespace actions
