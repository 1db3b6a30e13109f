// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "discover/discover.h"
#include "discover/server_address.h"
#include "platform/discovery.h"

#include <string>
#include <vector>

namespace discover {

enum class Purpose {
  change,  // the plan must be complete
  draft,   // the operator will complete the plan, so missing data is not an error
  status,  // only monitoring is needed, so hosts, processes and configs may be inaccessible
};

struct FoundServers {
  std::vector<DiscoveredServer> servers = {};
  std::vector<std::string> notes = {};  // anything that was skipped or unreadable
  // Errors from inspecting hosts. They are only reported if the data for a server is incomplete.
  std::vector<std::string> obstacles = {};
  std::vector<std::string> absent = {};  // JetStream peers that are down and known only by name
  std::vector<MissingServer> missing = {};
  bool has_system_account = false;  // the credentials were used to access the system account
};

// Inspects the servers at `urls`, the servers selected by `search`, and any peers they report.
// Read-only.
//
// Waits a few seconds for members that are down, since they may be restarting. A URL or host that
// does not respond is an error only if no server is found.
//
// `gone` has the names or peer IDs of servers that the operator has given up. They are neither searched
// nor waited for, even if their routes have not timed out yet.
//
// On failure, the error has one line for each URL or host that could not be inspected. The code is
// ErrorCode::invalid if both `urls` and `search` are empty, or if the servers are not connected to
// each other.
base::Result<FoundServers> find_running_servers(const std::vector<std::string>& urls,
                                                const platform::Search& search,
                                                const Access& access,
                                                Purpose purpose,
                                                const std::vector<std::string>& gone = {});

}  // namespace discover
