// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "findings/finding.h"
#include "plan/cluster_view.h"
#include "plan/plan.h"
#include "playbook/playbook.h"
#include "playbook/preview.h"
#include "playbook/runbook_files.h"

#include <functional>
#include <string>
#include <vector>

namespace playbook {

// The inputs to to_runbook(). All commands run in a shell on the operator's machine and use ssh to
// reach other hosts.
struct RunbookInput {
  const plan::Plan& plan;
  const Playbook& playbook;
  const plan::ClusterView& view;
  const Preview& preview;
  const findings::Findings& findings;            // from the preflight checks
  std::vector<std::string> later_releases = {};  // remaining hops to the target version
  // Returns the shell commands that an operator would run to perform the step manually.
  std::function<std::vector<std::string>(const Step&)> commands;
  // Returns a shell command that fetches the monitoring endpoint `path`, such as "/varz", from the
  // node.
  std::function<std::string(const plan::Node&, const std::string& path)> request;
  // Returns the name of the node's systemd unit, container or Pod, or "" if there is none.
  std::function<std::string(const plan::Node&)> service_name = [](const plan::Node&) {
    return std::string();
  };
  // Definitions of additional shell functions that the commands call.
  std::string functions = {};
  std::string prompt = {};  // the last lines of the setup block, which may read from the terminal
  // Whether the runbook's commands authenticate as users defined on a temporary node. If false, the
  // runbook starts a temporary node only when that node will serve application clients.
  bool needs_access = false;
  // The command that writes the plan file used by later commands; empty if no file is needed.
  std::string save_plan = {};
  RunbookFiles files = {};                    // expands the placeholders in all commands
  std::vector<std::string> get_release = {};  // commands that download or unpack the release
  // Sentences for the first page: when and from what the runbook was generated, where the release
  // comes from, and what happens to streams.
  std::string origin = {};
  std::string release_source = {};
  std::vector<std::string> impact = {};
  findings::Findings undo_findings = {};  // of returning to the previous version
};

// Renders the steps as a Markdown runbook for reviewers and operators. The first page covers
// purpose, duration, impact, risks and rollback. The per-server commands appear only once, with a table of
// per-server values. Every command block can be pasted into bash. No I/O.
std::string to_runbook(const RunbookInput& input);

}  // namespace playbook
