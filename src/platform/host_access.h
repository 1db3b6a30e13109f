// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/proc.h"
#include "base/process.h"
#include "plan/plan.h"
#include "platform/resources.h"
#include "platform/store_identity.h"

#include <string>

namespace platform {

// Runs commands and accesses files in the environment of a node's server. One of the interfaces
// that make up Executor.
class HostAccess {
 public:
  virtual ~HostAccess() = default;

  // Runs a command on the host and waits for it to exit. If argv[0] is a server binary (from
  // Releases::binary_path() or RunningServer::binary), the command sees the same files as the server,
  // even if the server runs in a container.
  virtual base::Result<base::CommandResult> run(const base::Command& command) = 0;

  // Returns the disk space, open file limit and memory limit that the server will have when it
  // restarts. `directory` is its data directory. The result also reports whether a second path,
  // `other`, is on the same disk. Read-only.
  virtual base::Result<Resources> resources(const base::ProcessId& running,
                                            const plan::fs::path& directory,
                                            const plan::fs::path& other) {
    return read_resources(TRY(run(resources_command(running.pid, directory, other))).output);
  }

  // Identifies the storage behind one of the running server's stores. Read-only.
  virtual base::Result<Identities> identify(const base::ProcessId& /*running*/, const Store&) {
    return Identities();
  }

  virtual base::Result<std::string> read_file(const plan::fs::path& file) = 0;

  // Returns the path that one of the server's files has on its host, which differs if the file is
  // mounted into a container. Returns `file` if there is no other path.
  virtual plan::fs::path path_on_host(const plan::fs::path& file) { return file; }

  // Returns when the file was last written or replaced, rounded up if timestamps have one-second
  // resolution, or WallTime::max() if the running server cannot see the new file yet. Returns
  // ErrorCode::not_found if the file does not exist; any other error means that the time is unknown.
  virtual base::Result<base::WallTime> change_time(const plan::fs::path& file);
  virtual base::Result<void> write_file(const plan::fs::path& file,
                                        const std::string& text,
                                        bool secret) = 0;
  virtual base::Result<void> remove_file(const plan::fs::path& file) = 0;
};

}  // namespace platform
