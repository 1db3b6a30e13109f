// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/io/poller.h"
#include "cluster/sample.h"
#include "config/read_config.h"
#include "findings/finding.h"
#include "plan/plan.h"
#include "platform/executor.h"
#include "playbook/operation_type.h"
#include "playbook/playbook.h"
#include "playbook/step.h"

#include <map>
#include <optional>
#include <string>
#include <vector>

// A check finds problems that can be known before a change. It is a function
//
//   findings::Findings check_something(const Input& input);
//
// with a row in check_table.cc. It changes nothing. It returns its risks whether or not they are
// accepted. It stays silent about a server, host or config that cannot be read, since another check
// reports that.
namespace checks {

using playbook::Occasion;

// All that a check may look at. It is collected once for all checks.
struct Input {
  Occasion occasion;
  const plan::Plan& plan;  // with the release that the nodes are to run
  const playbook::Steps& steps;
  playbook::ReleaseChange release_change;  // what the playbook requires of the release
  // The members to check: all before a run, otherwise those that are about to change.
  std::vector<const plan::Node*> nodes;
  const cluster::Snapshot& now;
  const cluster::Baseline& before;       // the nodes before the run; empty before a run
  const config::ServerConfigs& configs;  // of `nodes`

  // A recorded snapshot of the cluster has only the free space of hosts, no executors and no poller.
  // Only the checks whose row has Needs::snapshot run then.
  const std::map<std::string, base::Result<platform::Facts>>& hosts;  // of `nodes`
  platform::Executors& executors;
  cluster::Poller* poller;

  // Returns the state of the node's host; nullptr if it cannot be reached.
  const platform::Facts* host(const std::string& node) const {
    const auto at = hosts.find(node);
    return at != hosts.end() && at->second ? &*at->second : nullptr;
  }
};

}  // namespace checks
