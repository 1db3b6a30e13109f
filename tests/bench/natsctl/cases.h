// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace bench {

// A measure of natsctl's own cost, by number of servers, and its limit.
struct Figure {
  std::string what;
  std::string unit;
  // Pairs of server count and value; a count of 0: independent of servers.
  std::vector<std::pair<int, double>> by_servers;
  std::optional<double> at_most = {};  // limit for the last value; empty: shown for comparison only

  bool met() const { return !at_most || by_servers.back().second <= *at_most; }
};

enum class Extent {
  all,
  watching,  // only the monitoring measurements
  quick,     // fewer and shorter runs, to check that each measurement works
};

// Calls `report` for each result as soon as it is available.
std::vector<Figure> own_cost(Extent extent, const std::function<void(const Figure&)>& report);

}  // namespace bench
