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

// Asks the servers for their interest (interest.h), and finds the subscriptions that some of them
// do not know. The check before a run reports them, and the action compare-interest repairs them.
namespace cluster {

// Returns the members, and the excluded servers that the plan describes.
std::vector<const plan::Node*> comparable_servers(const plan::Plan& plan);

struct Subscriptions {
  std::map<std::string, Interest> servers;
  std::map<std::string, std::string> unchecked;  // by node: what was not checked, and why
  std::set<std::string> failed;                  // those of them whose requests failed
};

Subscriptions fetch_subscriptions(const Poller& poller,
                                  const std::vector<const plan::Node*>& members);

// Returns the subscriptions that are missing at every poll for a few seconds, and the last poll.
// `node`: only those between it and other servers; empty: all. Fails only if it is canceled.
base::Result<std::pair<std::set<MissingInterest>, Subscriptions>> find_missing_subscriptions(
    const Poller& poller, const std::vector<const plan::Node*>& members, const std::string& node);

struct Causes {
  findings::Findings findings;             // for the first few subscriptions
  std::set<const RaftGroupView*> streams;  // all that own a missing one; they point into `leaders`
};

Causes find_causes(const Poller& poller,
                   const std::set<MissingInterest>& missing,
                   const Subscriptions& subscriptions,
                   const LeaderOverview& leaders);

}  // namespace cluster
