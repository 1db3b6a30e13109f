// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "discover/discover.h"
#include "platform/discovery.h"

#include <string>
#include <vector>

namespace discover {

// What `natsctl discover` is asked to do.
struct Request {
  std::vector<std::string> urls = {};  // monitoring URLs or client URLs
  platform::Search search = {};
  plan::Auth auth = {};
  plan::Auth system_auth = {};  // empty: `auth` may be a login of the system account

  fs::path file = {};        // where the plan will be
  std::string version = {};  // of the target release; empty: the running release
  fs::path binary = {};
  std::string image = {};
};

// Finds the servers of a running cluster and returns a plan for them. Read-only. Returns
// ErrorCode::invalid for a mistake in the request.
base::Result<DiscoveredPlan> discover_cluster(const Request& request);

}  // namespace discover
