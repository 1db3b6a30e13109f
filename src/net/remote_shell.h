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

  // Returns whether run() supports the command: it may use only arguments, plus input that fits in
  // a shell word.
  static bool can_run(const base::Command& command);

  // Like base::run_command() with `separate_stderr`. If the shell exits before the command
  // finishes, the result holds the exit status and stderr of the shell process. Requires
  // is_ready(), except for the first command.
  base::Result<base::CommandResult> run(const base::Command& command);

  // Returns whether the last command has completed and the shell is still running.
  bool is_ready() const;

 private:
  RemoteShell(base::PipedProcess process, base::Descriptor errors);

  std::string request_for(const base::Command& command, const std::string& marker);

  base::PipedProcess process_;  // its pid is 0 once it is reaped
  base::Descriptor errors_;
  std::string script_;  // the value of the shell's variable natsctl_script
  bool is_complete_ = false;
};

}  // namespace net
