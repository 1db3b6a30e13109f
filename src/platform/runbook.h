// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/plan.h"
#include "platform/executor.h"

#include <memory>
#include <string>
#include <vector>

namespace platform {

using Lines = std::vector<std::string>;

// Generates the shell commands that let an operator perform an executor's operations by hand. Only
// read_deployment() does I/O. Commands may call the `await` shell function from playbook/runbook.h.
class Runbook {
 public:
  Runbook(plan::Node node, plan::Release release);
  virtual ~Runbook() = default;

  // Installs the release next to the active one.
  virtual Lines stage() const = 0;
  // Validates the node's config against the new release.
  virtual std::string test_config() const = 0;
  // activate() selects the new release for the next start; revert() selects the previous one.
  virtual Lines activate() const = 0;
  virtual Lines revert() const = 0;

  // Stops the server, if it is running, using lame duck mode, and starts the active release.
  virtual Lines restart() const = 0;

  virtual std::string signal(Signal signal) const = 0;
  // Returns a command that queries a monitoring endpoint such as "/varz", using either curl or the
  // nats CLI with a system account user.
  virtual std::string request(const std::string& path) const;

  // Fetches the details of the node's container or StatefulSet that the commands depend on.
  // Read-only.
  virtual base::Result<void> read_deployment(const plan::Policy::Drain& /*drain*/) { return {}; }

 protected:
  const plan::Node& node() const { return node_; }

  const plan::ExecutorSpec& spec() const { return node_.executor; }

  const plan::Release& release() const { return release_; }

  // These functions wrap a command in ssh and sudo, as needed to run it on the node's host.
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

// Adds the details to `node` that a runbook needs to start the server the same way it was last
// started. Does nothing if they cannot be read or a supervisor starts the server.
void add_launcher(plan::Node& node, Executor& executor);

}  // namespace platform
