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

// The program behind a tunnel. It serves a Unix socket in a directory that only this user can open,
// so no other user of this host reaches a server through it. It is started on demand, and ends with
// this object or with natsctl, also after kill -9. Thread-safe.
class TunnelProcess {
 public:
  struct Program {
    std::string name;  // for messages: "ssh to h1"
    std::function<std::vector<std::string>(const plan::fs::path& socket)> command;
    std::string ready;  // its output contains this when the socket is served
    // Explains its exit from its error output. ErrorCode::invalid delays the next start.
    std::function<base::Error(const std::string& errors)> explain;
  };

  explicit TunnelProcess(Program program);
  ~TunnelProcess();
  TunnelProcess(const TunnelProcess&) = delete;
  TunnelProcess& operator=(const TunnelProcess&) = delete;

  // Returns the path of the socket, and starts the program if it is not running. Waits up to 15 s
  // for its first start. Later it waits only 2 s, and the start continues in the background.
  base::Result<plan::fs::path> open();

  // The error output of all starts is one text. This returns its size, and a part of it.
  std::size_t error_size() const;
  std::string errors_since(std::size_t size) const;

  int interruptions() const;  // how often it has exited after it was ready

 private:
  base::Result<bool> is_ready();
  base::Result<void> start();
  void stop();

  const Program program_;
  const base::Descriptor errors_;
  mutable std::mutex mutex_;  // protects all that follows
  std::optional<base::PipedProcess> process_;
  plan::fs::path socket_;
  std::string output_;
  std::size_t errors_at_start_ = 0;
  std::optional<base::Time> first_start_;
  base::Time next_start_{};
  std::optional<base::Error> failure_;  // why it exited last
  int interruptions_ = 0;
};

}  // namespace net
