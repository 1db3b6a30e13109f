// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "discover/discover.h"
#include "discover/server_discovery.h"
#include "platform/discovery.h"

#include <string>
#include <vector>

namespace discover {

// What `natsctl discover` is asked to do.
struct Request {
  // Monitoring URLs or client URLs. If nothing else names a server: those of the logins' contexts.
  std::vector<std::string> urls = {};
  platform::Search search = {};
  plan::Auth auth = {};         // its paths are absolute, as in a plan
  plan::Auth system_auth = {};  // empty: `auth` may be a login of the system account

  fs::path file = {};        // where the plan will be
  std::string version = {};  // of the target release; empty: the running release
  fs::path binary = {};
  std::string image = {};
  Purpose purpose = Purpose::change;
  std::string leaving = {};  // as in DiscoveryOptions
};

// Finds the servers of a running cluster and returns a plan for them. Read-only. Returns
// ErrorCode::invalid for a mistake in the request. An error has one line for each problem.
base::Result<DiscoveredPlan> discover_cluster(const Request& request);

}  // namespace discover
