// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/process.h"
#include "base/result.h"
#include "plan/plan.h"

#include <memory>
#include <string>

// Runs commands on a node's host and returns their output.
namespace net {

class Transport {
 public:
  virtual ~Transport() = default;

  // Runs a command and waits for it to finish. Returns ErrorCode::timeout on a timeout or lost
  // connection, in which case the command may or may not have run. Returns ErrorCode::refused if
  // the host denied access.
  virtual base::Result<base::CommandResult> run(const base::Command& command) = 0;

  // For display: "h1", "this host".
  virtual std::string host() const = 0;
};

// Runs commands on this host.
std::unique_ptr<Transport> local_transport();

// Runs commands through the ssh client with the user's configuration: agent, jump hosts, known
// hosts. Non-interactive (BatchMode): returns an error instead of prompting. Keeps one connection
// per host open for a while (ControlMaster), and a shell in it (remote_shell.h).
//
// Not thread-safe: use one transport per thread; they share the connection.
// Source: ssh(1), ssh_config(5).
std::unique_ptr<Transport> ssh_transport(const plan::ExecutorSpec& spec);

// Explains a failure of ssh itself (exit status 255) and suggests a fix. No I/O.
base::Error ssh_error(const std::string& host, const std::string& errors);

}  // namespace net
