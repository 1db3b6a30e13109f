// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "parity/comparison.h"
#include "parity/test_cluster.h"
#include "platform/test_servers.h"

#include <string>
#include <vector>

namespace parity {

struct Request {
  platform::TestReleases releases;
  Usage usage;
  std::vector<std::string> accepted = {};  // operations whose differences do not end the test early
  std::vector<std::string> suspects = {};  // if there are any, only their differences end it early
  std::vector<std::string> only = {};      // if there are any, the other operations are left out
};

struct Report {
  std::size_t compared = 0;  // runs with the same results, of operations that are not undecided
  // At most one for each operation, the most basic first. The test ends after a few.
  std::vector<Difference> differences = {};
  std::vector<std::string> unsupported = {};  // not in the running version
  std::vector<std::string> undecided = {};    // operations for which new servers may give a result
  std::string crash = {};                     // how a server exited because of the target
  std::string obstacle = {};                  // why nothing was tested
  base::Json target_varz = {};                // of a test server, whose config sets no feature flag
};

// Waits for two clusters that have just been started, runs the operations on both, and compares the
// results. Can be canceled through the thread's WaitContext.
Report compare_clusters(const TestCluster& running,
                        const TestCluster& target,
                        const Request& request);

}  // namespace parity
