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

// Helpers for the shell commands of a runbook. Pure.
namespace actions {

using platform::Lines;

// What is known about the cluster when its runbook is written.
struct Manual {
  const plan::Plan& plan;  // its file exists when the commands run
  const playbook::Steps& steps;
  const cluster::Snapshot& now;
  cluster::RaftGroups groups = cluster::raft_groups(now);
  std::vector<std::string> options = {};  // that every natsctl command needs, such as logins
  std::map<std::string, std::unique_ptr<platform::Runbook>> runbooks = {};  // by member
  // These two have only what the commands have access to. They refer to `now`.
  cluster::RaftGroups scaled = {};  // the streams and consumers that get more replicas
  cluster::RaftGroups queues = {};  // the streams that need an upgraded leader

  // Returns the commands of the platform of the step's node; nullptr if that is no member.
  const platform::Runbook* runbook_of(const playbook::Step& step) const;

  // Returns a natsctl command whose last argument is the plan.
  std::string natsctl(std::vector<std::string> words) const;

  // Returns the stream, followed by the consumers that will still exist when the commands run.
  std::vector<cluster::RaftGroupView> with_consumers(const cluster::RaftGroupView& stream) const;
};

// Returns the shell functions that await_group() calls. Empty if no command needs them.
std::string stream_functions(const Manual& manual);

// Returns a command that repeats one of these functions until it succeeds: "await scale APP ORDERS 3".
std::string await_group(const std::string& function,
                        const cluster::RaftGroupView& group,
                        const std::string& argument = {});

// Quotes the text as one shell word, if necessary.
std::string quoted(const std::string& text);

}  // namespace actions
