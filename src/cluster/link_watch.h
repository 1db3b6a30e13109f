// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"

#include <set>
#include <string>
#include <utility>
#include <vector>

// Notices when a link between servers stops carrying messages, for the summary of a run. No I/O.
namespace cluster {

class LinkWatch {
 public:
  // Returns a clause for each link that is broken now, such as "B had no gateway to west". A gateway
  // or a leaf node connection counts only if an earlier snapshot showed it on the same process.
  std::vector<std::string> observe(const Snapshot& now);

 private:
  std::set<std::pair<std::string, std::string>> seen_;  // server ID and link
};

}  // namespace cluster
