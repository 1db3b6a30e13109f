// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/descriptor.h"
#include "base/piped_process.h"
#include "base/process.h"
#include "base/result.h"

#include <memory>
#include <string>
#include <vector>

namespace net {

// A persistent shell that runs commands sequentially, in one round trip each (a new ssh session
// takes two or three). A long script that is run repeatedly is sent only once.
//
// Each command gets its own pipes, so it cannot read later commands or forge their results. The
// shell exits when this object is destroyed or natsctl exits. Not thread-safe.
class RemoteShell {
 public:
  // Starts the shell without waiting for it. `argv` must run a POSIX shell that reads from stdin,
  // e.g. {"ssh", "h1", "sh"}.
  static base::Result<std::unique_ptr<RemoteShell>> start(const std::vector<std::string>& argv);
  ~RemoteShell();
  RemoteShell(const RemoteShell&) = delete;
  RemoteShell& operator=(const RemoteShell&) = delete;

  // Returns whether run() supports the command. Input files, environment variables and input that
  // contains NUL bytes are not supported.
  static bool can_run(const base::Command& command);

  // Runs a command in the shell and returns its exit status, with stdout and stderr captured
  // separately. If the shell exits before the command finishes, the result holds the shell's own
  // exit status and stderr. is_ready() must be true before every call except the first.
  base::Result<base::CommandResult> run(const base::Command& command);

  // Returns whether the last command has completed and the shell is still running.
  bool is_ready() const;

 private:
  RemoteShell(base::PipedProcess process, base::Descriptor errors);

  std::string request_for(const base::Command& command, const std::string& marker);

  base::PipedProcess process_;  // the shell process; its PID is 0 once it has been reaped
  base::Descriptor errors_;
  std::string script_;  // the long script that is currently cached in the remote shell
  bool is_complete_ = false;
};

}  // namespace net
