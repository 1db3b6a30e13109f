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

  // Returns the host's name for use in messages, such as "h1" or "this host".
  virtual std::string host() const = 0;
};

// Returns a Transport that runs commands on the local host.
std::unique_ptr<Transport> local_transport();

// Returns a Transport that runs commands over ssh, using the user's agent, jump hosts and known
// hosts. It returns an error instead of prompting (BatchMode). Commands reuse one connection per
// host (ControlMaster) and a persistent remote shell (remote_shell.h). After a host has timed out,
// further commands fail quickly until it responds again (ssh_timeouts.h).
//
// Not thread-safe: use one Transport per thread. They still share the connection.
// Source: ssh(1), ssh_config(5).
std::unique_ptr<Transport> ssh_transport(const plan::ExecutorSpec& spec);

// Explains a failure of ssh itself (exit status 255) and suggests a fix. No I/O.
base::Error ssh_error(const std::string& host, const std::string& errors);

}  // namespace net
