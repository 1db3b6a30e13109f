// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/plan.h"
#include "platform/executor.h"

#include <memory>
#include <string>
#include <vector>

namespace platform {

using Lines = std::vector<std::string>;

// The shell commands with which an operator does by hand what the executor of a node does. All
// functions but read_deployment() are pure. A command may call `await` of playbook/runbook.h.
class Runbook {
 public:
  Runbook(plan::Node node, plan::Release release);
  virtual ~Runbook() = default;

  // Installs the release next to the active one.
  virtual Lines stage() const = 0;
  // Tests the node's config with the release.
  virtual std::string test_config() const = 0;
  // Select the release, or the one before it, for the next start.
  virtual Lines activate() const = 0;
  virtual Lines revert() const = 0;

  // Stops the server through lame duck mode if it runs, and starts the active release.
  virtual Lines restart() const = 0;

  virtual std::string signal(Signal signal) const = 0;
  // Requests a monitoring endpoint such as "/varz": with curl, or with the nats CLI as a user of the
  // system account.
  virtual std::string request(const std::string& path) const;

  // Reads what the commands must know about the node's container or StatefulSet. Read-only.
  virtual base::Result<void> read_deployment(const plan::Policy::Drain& /*drain*/) { return {}; }

 protected:
  const plan::Node& node() const { return node_; }

  const plan::ExecutorSpec& spec() const { return node_.executor; }

  const plan::Release& release() const { return release_; }

  // Wrap a command for the node's host, with ssh and sudo as the executor does.
  std::string on_host(const std::string& command) const;
  std::string as_root(const std::string& command) const;

  // "systemctl", or "systemctl --user"
  std::string systemctl() const;

 private:
  plan::Node node_;
  plan::Release release_;
};

std::unique_ptr<Runbook> make_runbook(const plan::Node& node, const plan::Release& release);

// Returns the name of the node's Pod, container or unit; empty for a plain process.
std::string service_name(const plan::Node& node);

// Adds to the node what a runbook needs to start its server as the running one was started. Does nothing
// if that cannot be read, or if a supervisor starts the server.
void add_launcher(plan::Node& node, Executor& executor);

}  // namespace platform
