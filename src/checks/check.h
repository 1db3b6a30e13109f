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

// A preflight check detects problems before a change is made. Each check is a function
//
//   findings::Findings check_something(const Input& input);
//
// registered in check_table.cc. Checks have no side effects, and report risks whether or not they
// have been accepted. They skip any server, host or config that cannot be read, because a dedicated
// check reports those failures.
namespace checks {

using playbook::CheckPhase;

// The data available to a check. Collected once and shared by all checks.
struct Input {
  CheckPhase phase;
  const plan::Plan& plan;  // includes the target release
  const playbook::Steps& steps;
  playbook::ReleaseChange release_change;  // the version change the playbook expects
  // The nodes to check: all of them before a run, otherwise only those about to change.
  std::vector<const plan::Node*> nodes;
  const cluster::Snapshot& now;
  const cluster::Baseline& before;       // node state when the run began, if it has
  const config::ServerConfigs& configs;  // one entry for each of `nodes`

  // The state of each node's host. When checking a recorded snapshot instead of a live cluster,
  // only free disk space is known, and there are no executors and no poller. Only checks marked
  // Needs::snapshot run in that case.
  const std::map<std::string, base::Result<platform::Facts>>& hosts;  // by node name
  platform::Executors& executors;
  cluster::Poller* poller;

  // The configs and hosts describe manifests that have not been applied, and the executors can only
  // read their files. Checks marked Needs::files run too, even without a poller.
  bool is_proposal = false;

  // Returns the state of the node's host, or nullptr if the host cannot be reached.
  const platform::Facts* host(const std::string& node) const {
    const auto at = hosts.find(node);
    return at != hosts.end() && at->second ? &*at->second : nullptr;
  }
};

}  // namespace checks
