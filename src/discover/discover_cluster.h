// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "discover/discover.h"
#include "discover/server_discovery.h"
#include "platform/discovery.h"

#include <string>
#include <vector>

namespace discover {

// Parameters for discover_cluster().
struct Request {
  // Monitoring or client URLs. If both `urls` and `search` are empty, the URLs come from the nats
  // CLI contexts in `auth` and `system_auth`.
  std::vector<std::string> urls = {};
  platform::Search search = {};
  plan::Auth auth = {};         // file paths must be absolute
  plan::Auth system_auth = {};  // if empty, `auth` is tried for the system account

  fs::path file = {};        // path of the plan file
  std::string version = {};  // target version; defaults to the running version
  fs::path binary = {};
  std::string image = {};
  Purpose purpose = Purpose::change;
  std::string leaving = {};            // server being removed, if any
  std::vector<std::string> gone = {};  // see find_running_servers()
};

// Finds the servers of a running cluster and returns a plan for them. Read-only. Returns
// ErrorCode::invalid for a bad request. The error message has one line per problem.
base::Result<DiscoveredPlan> discover_cluster(const Request& request);

}  // namespace discover
