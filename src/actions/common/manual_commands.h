// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/raft_groups.h"
#include "plan/plan.h"
#include "platform/runbook.h"
#include "playbook/step.h"

#include <map>
#include <memory>
#include <string>
#include <vector>

// Helpers that generate the shell commands of a runbook. No I/O.
namespace actions {

using platform::Lines;

// The plan and cluster state from which a runbook is generated.
struct Manual {
  const plan::Plan& plan;
  const playbook::Steps& steps;
  const cluster::Snapshot& now;
  cluster::RaftGroups groups = cluster::raft_groups(now);
  std::string plan_file = {};  // must exist when the commands run
  std::map<std::string, std::unique_ptr<platform::Runbook>> runbooks = {};  // by node name
  // The streams and consumers that the runbook changes. Those that the generated commands cannot
  // access are omitted. Both collections hold pointers into the cluster snapshot (`now`), which
  // must outlive them.
  cluster::RaftGroups scaled = {};  // the streams and consumers that get more replicas
  cluster::RaftGroups queues = {};  // the streams that need an upgraded leader

  // Returns the platform-specific commands for the step's node, or nullptr if the node is not a
  // cluster member.
  const platform::Runbook* runbook_of(const playbook::Step& step) const;

  // Builds a natsctl command line from the given arguments, followed by the path of the plan file.
  std::string natsctl(std::vector<std::string> words) const;

  // Returns `stream`, followed by those of its consumers that are expected to still exist when the
  // operator follows the runbook.
  std::vector<cluster::RaftGroupView> with_consumers(const cluster::RaftGroupView& stream) const;
};

// Serves as Action::manual_commands for an action whose commands depend only on the platform.
template <auto kCommands>
Lines platform_commands(const Manual& manual, const playbook::Step& step) {
  const auto* runbook = manual.runbook_of(step);
  return runbook ? (runbook->*kCommands)() : Lines();
}

// Returns the shell functions that a runbook needs for operating on streams and consumers (see
// await_group()), or an empty string if none are needed.
std::string stream_functions(const Manual& manual);

// Returns a shell command that retries `function` on a stream or consumer until it succeeds, e.g.
// "await scale APP ORDERS 3". stream_functions() defines the available functions.
std::string await_group(const std::string& function,
                        const cluster::RaftGroupView& group,
                        const std::string& argument = {});

}  // namespace actions
