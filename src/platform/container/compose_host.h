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

// The host with the files of a Compose project, on which natsctl runs Compose. That is the engine's
// host, or this one if only it has the files, and its `docker` command uses that engine. With `sudo` in the
// spec, an operation for which the user lacks the permission is repeated as root.
//
// Not thread-safe.
class ComposeHost {
 public:
  // Does no I/O.
  ComposeHost(plan::ExecutorSpec spec, ComposeService service);

  // Returns ErrorCode::not_found for a missing file.
  base::Result<std::string> read(const plan::fs::path& file);

  // Read-only.
  bool may_write(const plan::fs::path& file);

  // Replaces the text of a file, and keeps its owner, its mode and the links to it. This is atomic if
  // the user owns the file and may write to its directory.
  base::Result<void> write(const plan::fs::path& file, const std::string& text);

  // Returns a variable of the environment in which Compose runs.
  std::optional<std::string> variable(const std::string& name);

  // Runs Compose with the name, the directory and the files with which the project was started.
  // `overrides` is a YAML map with keys of the service that replace those in the files, or empty. Fails
  // with the last line of the output if Compose fails or is missing.
  base::Result<base::CommandResult> compose(const std::vector<std::string>& arguments,
                                            const std::string& overrides = {});

  // Returns that command for a script on this host. Other users of the host can see `overrides`.
  std::vector<std::string> compose_command(const std::vector<std::string>& arguments,
                                           const std::string& overrides);

  // Returns whether compose() has needed root.
  bool compose_needs_root() const { return compose_needs_root_; }

  // Returns whether natsctl reaches this host over ssh.
  bool is_remote();

  // Returns the same command, or any other one, as the operator would enter it on this machine.
  std::string compose_line(const std::vector<std::string>& arguments);
  std::string command_line(const std::string& command);

 private:
  base::Command invocation(const std::vector<std::string>& arguments, const std::string& overrides);
  base::Result<base::CommandResult> run(base::Command command);

  plan::ExecutorSpec spec_;
  ComposeService service_;
  std::optional<bool> is_remote_;
  bool ran_as_root_ = false;  // the last command
  bool compose_needs_root_ = false;
};

// Returns the options of Compose that select a project: its name, its directory and its files. Pure.
std::vector<std::string> project_options(const ComposeService& service);

}  // namespace platform
