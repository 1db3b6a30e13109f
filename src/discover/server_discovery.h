// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "discover/discover.h"
#include "platform/discovery.h"

#include <string>
#include <vector>

namespace discover {

struct FoundServers {
  std::vector<DiscoveredServer> servers = {};
  std::vector<std::string> notes = {};  // what was skipped or could not be read
};

// Returns whether the URL is a client URL: nats:// or tls://.
bool is_client_url(const std::string& url);

// Inspects the servers at the URLs, the other servers that these report, and those that the search names.
// A client URL needs `system`, a login of the system account. Read-only. The error names the first source
// that failed. It has ErrorCode::invalid if there is no source.
base::Result<FoundServers> find_running_servers(const std::vector<std::string>& urls,
                                                const platform::Search& search,
                                                const plan::Auth& system);

}  // namespace discover
