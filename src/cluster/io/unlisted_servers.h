// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/io/system_account.h"
#include "cluster/sample.h"
#include "plan/plan.h"

#include <string>
#include <vector>

// Finds cluster members that natsctl is not polling. A cluster is a full mesh, so these members
// appear in every server's route list. They are identified through the system account, or by
// connecting to their advertised client addresses (connect_urls) and reading the INFO message.
namespace cluster {

struct UnlistedServer {
  std::string id = {};
  std::string name = {};  // this and the next two fields are empty if unknown
  std::string version = {};
  std::string cluster = {};
  std::string ip = {};        // as reported by its peers
  plan::Address client = {};  // has no port if the address is unknown

  // Returns the name to use in a plan's `excluded_servers`: the server name if known, otherwise the
  // ID.
  const std::string& label() const { return name.empty() ? id : name; }

  std::string text() const;  // "n2 (127.0.0.12:4222, 2.9.10)"
};

// Returns every route peer that is not itself in the snapshot. Spends at most a few seconds
// querying these servers. `system` may be null.
std::vector<UnlistedServer> find_unlisted_servers(const Snapshot& now, SystemAccount* system);

}  // namespace cluster
