// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/process.h"
#include "base/result.h"
#include "plan/plan.h"
#include "platform/container/container.h"

#include <optional>
#include <string>
#include <vector>

namespace platform {

// Accesses a Compose project's files and runs Compose on the host where they are stored, normally
// the container host. The local host is used instead if the files exist only locally and the local
// `docker` CLI points at the remote daemon. If the executor spec enables `sudo`, operations that
// fail with a permission error are retried with sudo. Root leaves the files of another user to that
// user, and runs Compose as that user too.
//
// Not thread-safe.
class ComposeHost {
 public:
  // Sets up access to the Compose project that `service` belongs to. No I/O.
  ComposeHost(plan::ExecutorSpec spec, ComposeService service);

  // Reads a file. Returns ErrorCode::not_found if it does not exist.
  base::Result<std::string> read(const plan::fs::path& file);

  // Returns whether write() has permission to change the file. Read-only.
  bool may_write(const plan::fs::path& file);

  // Returns the command prefix with which the operator gets the same permission, or nullopt if there
  // is none. Read-only.
  std::optional<std::string> writer_prefix(const plan::fs::path& file);

  // Replaces a file's contents, preserving its owner, its mode and any symlinks to it. Atomic if
  // the user owns the file and can write to its directory.
  base::Result<void> write(const plan::fs::path& file, const std::string& text);

  // Looks up a variable in the environment that Compose runs in.
  std::optional<std::string> variable(const std::string& name);

  // Runs Compose with the project's original name, directory and files. `overrides` is an optional
  // YAML map of service keys that take precedence over the files. If Compose fails or is not
  // installed, the error contains the last line of output.
  base::Result<base::CommandResult> compose(const std::vector<std::string>& arguments,
                                            const std::string& overrides = {});

  // Returns the arguments with which the host script's `compose` does the same as compose().
  // `overrides` becomes part of the command line, where other users of the host can see it.
  std::vector<std::string> compose_command(const std::vector<std::string>& arguments,
                                           const std::string& overrides);

  // Returns the command prefix with which the operator runs Compose as the same user as compose().
  // Read-only.
  std::string compose_prefix();

  // Returns whether any compose() call had to run as root.
  bool compose_needs_root() const { return compose_needs_root_; }

  // Returns whether the Compose host is reached over ssh.
  bool is_remote();

  // These functions format a Compose command or an arbitrary command as the operator would type it
  // locally.
  std::string compose_line(const std::vector<std::string>& arguments);
  std::string command_line(const std::string& command);

 private:
  base::Command invocation(const std::vector<std::string>& arguments, const std::string& overrides);
  // Runs the verb of the host script that `command.argv` names.
  base::Result<base::CommandResult> run(const base::Command& command);

  plan::ExecutorSpec spec_;
  ComposeService service_;
  std::optional<bool> is_remote_;
  bool ran_as_root_ = false;  // whether the last command ran as root
  bool compose_needs_root_ = false;
};

// Returns the Compose options that select a project's name, directory and files.
std::vector<std::string> project_options(const ComposeService& service);

}  // namespace platform
