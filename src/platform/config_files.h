// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/proc.h"
#include "base/process.h"
#include "plan/plan.h"

#include <map>
#include <set>
#include <string>

namespace platform {

using Files =
    std::map<plan::fs::path, std::string>;  // contents by the path at which the server sees them

enum class FileOperation {
  try_out,  // fails if natsctl may not replace them, and changes nothing
  keep,     // copies the present files that differ, so that copy_of() finds them
  replace,  // atomically for each file; goes on without natsctl
};

// The files that one reload replaces on one host.
struct FileChange {
  std::string id;  // names the backup of the replaced files
  Files files;
  std::set<std::string> sources = {};  // the config and its includes, which name the other files
};

// Changes the config files of one node's server, for `natsctl reload`. Part of its Executor.
class ConfigFiles {
 public:
  virtual ~ConfigFiles() = default;

  // Runs a command as HostAccess::run() does, while the files exist for it alone. They are in one
  // directory of /tmp that does not exist yet.
  virtual base::Result<base::CommandResult> run_with_files(const base::Command&, const Files&) {
    return managed_config_error();
  }

  // Each file keeps its owner and mode, and so does its backup. Only the server's user can read a new file.
  // Root writes a file only if that user could write it too, or cannot have chosen its path (I30). Fails
  // if that user is unknown. The backups of the last two changes are kept. Idempotent.
  virtual base::Result<void> change_files(FileOperation, const FileChange&) {
    return managed_config_error();
  }

  // For a minute, the host reloads the server as soon as that loses a connection to or from one of these
  // ports. It needs natsctl no further for that (I27). Without ports, this ends. Does nothing where
  // natsctl cannot leave a process.
  virtual base::Result<void> reload_when_routes_close(const base::ProcessId&,
                                                      const std::set<int>& /*ports*/) {
    return {};
  }

 private:
  static base::Error managed_config_error() {
    return {base::ErrorCode::refused,
            "its config belongs to a ConfigMap or a Secret, which natsctl does not change"};
  }
};

// Returns where the copy of a file is, for HostAccess::read_file().
plan::fs::path copy_of(const plan::Node& node,
                       const std::string& change,
                       const plan::fs::path& file);

// Returns the file that exists for as long as the host has the backup of that change.
plan::fs::path backup_marker(const plan::Node& node, const std::string& change);

}  // namespace platform
