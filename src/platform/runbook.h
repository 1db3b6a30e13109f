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
// read_deployment() and signal() do I/O. Commands may call the shell functions `await` and `only_warnings` from playbook/runbook.h.
class Runbook {
 public:
  Runbook(plan::Node node, plan::Release release);
  virtual ~Runbook() = default;

  // Returns the commands that install the new release alongside the active one.
  virtual Lines stage() const = 0;
  // Returns a command that validates the node's config against the new release.
  virtual std::string test_config() const = 0;
  // These functions return the commands that select a release for the server's next start: the new
  // release for activate(), and the previous one for revert().
  virtual Lines activate() const = 0;
  virtual Lines revert() const = 0;

  // Returns the commands that shut down the server in lame duck mode, if it is running, and then
  // start it with the active release.
  virtual Lines restart() const = 0;

  virtual std::string signal(Signal signal) const = 0;
  // Returns a command that queries a monitoring endpoint such as "/varz", using either curl or the
  // nats CLI with a system account user.
  virtual std::string request(const std::string& path) const;

  // Fetches the details of the node's container or StatefulSet that are needed to generate the
  // runbook's commands. Read-only.
  virtual base::Result<void> read_deployment(const plan::Policy::Drain& /*drain*/) { return {}; }

 protected:
  const plan::Node& node() const { return node_; }

  const plan::ExecutorSpec& spec() const { return node_.executor; }

  const plan::Release& release() const { return release_; }

  // These functions wrap a command in ssh and sudo, as needed to run it on the node's host. Only
  // reading_input() passes stdin on; otherwise ssh would consume the lines that are pasted after it.
  std::string on_host(const std::string& command) const;
  std::string reading_input(const std::string& command) const;
  std::string as_root(const std::string& command) const;

  // Wraps a command that runs `nats-server -t`, which also fails for warnings.
  static std::string ignoring_warnings(const std::string& command);

  // Returns the command for controlling the node's systemd unit: "systemctl" or "systemctl --user".
  std::string systemctl() const;

 private:
  plan::Node node_;
  plan::Release release_;
};

std::unique_ptr<Runbook> make_runbook(const plan::Node& node, const plan::Release& release);

// Returns the name of the node's Pod, container or systemd unit, or an empty string if it has none.
std::string service_name(const plan::Node& node);

// Records in `node` how the server was last started, so that the generated runbook can restart the
// server the same way. Does nothing if that information is unavailable or if a supervisor starts
// the server.
void add_launcher(plan::Node& node, Executor& executor);

}  // namespace platform
