// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "findings/finding.h"
#include "plan/cluster_view.h"
#include "plan/plan.h"
#include "playbook/playbook.h"
#include "playbook/preview.h"

#include <functional>
#include <string>
#include <vector>

namespace playbook {

// All commands are for a shell on the operator's host, and use ssh to reach another one.
struct RunbookInput {
  const plan::Plan& plan;
  const Playbook& playbook;
  const plan::ClusterView& view;
  const Preview& preview;
  const findings::Findings& findings;            // of the checks
  std::vector<std::string> later_releases = {};  // on the path to the release that was asked for
  // Returns the commands of a step: `manual_commands` of its row in the action table.
  std::function<std::vector<std::string>(const Step&)> commands;
  // Returns a command that prints a monitoring endpoint of the node, such as "/varz".
  std::function<std::string(const plan::Node&, const std::string& path)> request;
  // Returns the name of the node's unit, container or Pod; empty: it has none.
  std::function<std::string(const plan::Node&)> service_name = [](const plan::Node&) {
    return std::string();
  };
  // Further shell functions, which the commands call.
  std::string functions = {};
  // Whether the commands use a temporary node that only gives access. Otherwise it is left out.
  bool needs_access = false;
  // The command that writes the plan file which other commands name; empty: none is needed.
  std::string save_plan = {};
};

// Returns the steps as Markdown, for a change board and for an operator. The first page has purpose,
// duration, risks and the way back. The commands for a server follow once, with a table of what differs
// between the servers. Each block of commands can be pasted into bash. Pure.
std::string to_runbook(const RunbookInput& input);

}  // namespace playbook
