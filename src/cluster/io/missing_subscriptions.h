// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "cluster/interest.h"
#include "cluster/io/leaders.h"
#include "cluster/io/poller.h"
#include "findings/finding.h"
#include "plan/plan.h"

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

// Fetches each server's interest (interest.h) and finds subscriptions that have not propagated
// everywhere. A preflight check reports them, and the compare-interest action repairs them.
namespace cluster {

// Returns the servers whose subscriptions can be compared: the cluster members, plus any servers
// that are defined in the plan but excluded from the run.
std::vector<const plan::Node*> comparable_servers(const plan::Plan& plan);

struct Subscriptions {
  std::map<std::string, Interest> servers;
  std::map<std::string, std::string> unchecked;  // by node: what was not checked, and why
  std::set<std::string> failed;                  // unchecked nodes whose requests failed
};

Subscriptions fetch_subscriptions(const Poller& poller,
                                  const std::vector<const plan::Node*>& members);

// Returns the subscriptions that have still not propagated after a few seconds, along with the data
// from the last poll. If `node` is not empty, checks only propagation to and from that node. Fails
// only if canceled.
base::Result<std::pair<std::set<MissingInterest>, Subscriptions>> find_missing_subscriptions(
    const Poller& poller, const std::vector<const plan::Node*>& members, const std::string& node);

struct Causes {
  findings::Findings findings;             // for the first few subscriptions
  std::set<const RaftGroupView*> streams;  // owners of missing subscriptions, in `leaders`
};

Causes find_causes(const Poller& poller,
                   const std::set<MissingInterest>& missing,
                   const Subscriptions& subscriptions,
                   const LeaderOverview& leaders);

}  // namespace cluster
