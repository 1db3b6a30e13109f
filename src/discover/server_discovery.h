// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "discover/discover.h"
#include "platform/discovery.h"

#include <string>
#include <vector>

namespace discover {

enum class Purpose {
  change,  // the plan must be complete
  draft,   // the operator will complete it, so its gaps are notes
  status,  // likewise, and so is a host that cannot be reached
};

struct FoundServers {
  std::vector<DiscoveredServer> servers = {};
  std::vector<std::string> notes = {};  // what was skipped or could not be read
  // Why a host could not be inspected. That matters only if a server remains incomplete.
  std::vector<std::string> obstacles = {};
  // Members that are down, and of which only a name, a host or a URL is known.
  std::vector<std::string> absent = {};
  bool has_system_account = false;  // the login was used as one of the system account
};

// Inspects the servers at the URLs, those that the search names, and the other servers that these
// report. `system` may be a login of the system account, and verifies certificates. Read-only.
//
// Waits some seconds for members that are down, since they may be restarting.
//
// The error has a line for each source that failed. It has ErrorCode::invalid if there is no source,
// or if the servers are not connected with each other.
base::Result<FoundServers> find_running_servers(const std::vector<std::string>& urls,
                                                const platform::Search& search,
                                                const plan::Auth& system,
                                                Purpose purpose);

}  // namespace discover
