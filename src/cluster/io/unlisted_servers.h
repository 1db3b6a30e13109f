// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/io/system_account.h"
#include "cluster/sample.h"
#include "plan/plan.h"

#include <string>
#include <vector>

// Finds servers of a cluster that are not polled. A cluster is a full mesh, so every server has a
// route to them. Their identity comes from the system account or from the INFO of their client
// ports, whose addresses are gossiped (connect_urls).
namespace cluster {

struct UnlistedServer {
  std::string id = {};
  std::string name = {};  // this and the next two fields are empty if unknown
  std::string version = {};
  std::string cluster = {};
  std::string ip = {};        // as reported by its peers
  plan::Address client = {};  // without a port: unknown

  // Returns its name in a plan's `excluded_servers`: the server name, else the ID.
  const std::string& label() const { return name.empty() ? id : name; }

  std::string text() const;  // "n2 (127.0.0.12:4222, 2.9.10)"
};

// Returns every server to which a sample has a route and that is not in the snapshot. Queries them
// for a few seconds at most. `system_auth` may be null.
std::vector<UnlistedServer> find_unlisted_servers(const Snapshot& now, SystemAccount* system);

}  // namespace cluster
