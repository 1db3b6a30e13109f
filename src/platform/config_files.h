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
  dry_run,  // only checks that natsctl can replace the files
  keep,     // backs up the files that will change; see backup_path()
  replace,  // replaces each file atomically; completes even if natsctl exits
};

// The files that one reload replaces on one host.
struct FileChange {
  std::string id;  // identifies the backup of the replaced files
  Files files;
  std::set<std::string> sources =
      {};  // the config and its includes, which reference the other files
};

// Changes the config files of one node's server, for `natsctl reload`. Part of its Executor.
class ConfigFiles {
 public:
  virtual ~ConfigFiles() = default;

  // Like HostAccess::run(), but creates private temporary files for the duration of the command.
  // All files must be in a single directory under /tmp that does not exist yet.
  virtual base::Result<base::CommandResult> run_with_files(const base::Command&, const Files&) {
    return managed_config_error();
  }

  // Checks, backs up or replaces config files. Files and their backups keep their owner and mode,
  // and new files are readable only by the server's user. Root writes a file only if that user
  // could also write it or cannot have influenced its path (I30). Fails if the server's user is
  // unknown. Keeps the backups of the last two changes. Idempotent.
  virtual base::Result<void> change_files(FileOperation, const FileChange&) {
    return managed_config_error();
  }

  // Starts a watcher on the host that, for one minute, reloads the server as soon as it loses a
  // connection to or from one of `ports`. The watcher runs independently of natsctl (I27), and an
  // empty `ports` cancels it. Does nothing on platforms where natsctl cannot leave a process
  // running.
  virtual base::Result<void> reload_when_routes_close(const base::ProcessId&,
                                                      const std::set<int>& /*ports*/) {
    return {};
  }

 private:
  static base::Error managed_config_error() {
    return {base::ErrorCode::refused,
            "the config is managed by a ConfigMap or a Secret, which natsctl does not change"};
  }
};

// Returns the path of a file's backup, for use with HostAccess::read_file().
plan::fs::path backup_path(const plan::Node& node,
                           const std::string& change,
                           const plan::fs::path& file);

// Returns the path of a marker file that exists as long as the host holds the backup for `change`.
plan::fs::path backup_marker(const plan::Node& node, const std::string& change);

}  // namespace platform
