// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "base/descriptor.h"
#include "base/piped_process.h"
#include "base/result.h"
#include "plan/plan.h"

#include <cstddef>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace net {

// The child process that implements a tunnel. It listens on a Unix socket in a private directory,
// so other local users cannot reach the servers through it. The process starts on demand, and exits
// when this object is destroyed or natsctl exits, even after kill -9. Thread-safe.
class TunnelProcess {
 public:
  struct Program {
    std::string name;  // name used in messages, such as "ssh to h1"
    std::function<std::vector<std::string>(const plan::fs::path& socket)> command;
    std::string ready;  // text that the process prints once the socket is ready
    // Builds an error from the stderr output of the exited process. If the error's code is
    // ErrorCode::invalid, TunnelProcess waits longer before restarting the process.
    std::function<base::Error(const std::string& errors)> explain;
  };

  explicit TunnelProcess(Program program);
  ~TunnelProcess();
  TunnelProcess(const TunnelProcess&) = delete;
  TunnelProcess& operator=(const TunnelProcess&) = delete;

  // Returns the socket path, starting the process if necessary. Waits up to 15 s for the first
  // start. For a restart it waits only 2 s, and startup continues in the background.
  base::Result<plan::fs::path> open();

  // error_size() returns the number of bytes that the process has written to stderr, across all
  // restarts. Pass that value to errors_since() later to get the output written in the meantime.
  std::size_t error_size() const;
  std::string errors_since(std::size_t size) const;

  int interruptions() const;  // number of times the process exited after becoming ready

 private:
  base::Result<bool> is_ready();
  base::Result<void> start();
  void stop();

  const Program program_;
  const base::Descriptor errors_;
  mutable std::mutex mutex_;  // protects the members below
  std::optional<base::PipedProcess> process_;
  plan::fs::path socket_;
  std::string output_;
  std::size_t errors_at_start_ = 0;
  std::optional<base::Time> first_start_;
  base::Time next_start_{};
  std::optional<base::Error> failure_;  // reason for the last exit
  int interruptions_ = 0;
};

}  // namespace net
