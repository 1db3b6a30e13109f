// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/proc.h"
#include "base/process.h"
#include "plan/plan.h"

#include <map>
#include <set>
#include <string>
#include <vector>

namespace platform {

using Files =
    std::map<plan::fs::path, std::string>;  // file contents, keyed by the server's path to the file

enum class FileOperation {
  dry_run,  // only checks that natsctl can replace the files
  keep,     // backs up the files that will change; see backup_path()
  replace,  // atomic per file where possible; completes even if natsctl exits
};

// The config files that `natsctl reload` replaces on a single host.
struct FileChange {
  std::string id;  // identifies the backup of the replaced files
  Files files;
  // The paths that the operator has named: absolute, or relative to the directory of the config.
  // Must not contain anything that was discovered.
  std::vector<std::string> destinations = {};
  std::string restores = {};  // the ID of the change that this one reverts, if any
};

// Changes the config files of one node's server, for `natsctl reload`. One of the interfaces that
// make up Executor.
class ConfigFiles {
 public:
  virtual ~ConfigFiles() = default;

  // Creates the given files as private temporary files, runs a command in the server's environment,
  // and then deletes the files. All files must be in the same new subdirectory of /tmp.
  virtual base::Result<base::CommandResult> run_with_files(const base::Command&, const Files&) {
    return managed_config_error();
  }

  // Checks, backs up or replaces config files, depending on the operation. Files keep their mode
  // and, if the writer can preserve it, their owner. New files are readable only by the server's
  // user. The backups of the last two changes are kept. Idempotent.
  //
  // Root writes only files that the operator, the systemd unit or the container engine has named.
  // All others are written as the server's user (invariant I30). Fails if that user is unknown.
  virtual base::Result<void> change_files(FileOperation, const FileChange&) {
    return managed_config_error();
  }

  // Starts a watcher on the host that reloads the server's config as soon as the server loses a
  // connection to or from one of `ports`. The watcher runs for up to one minute, even if natsctl
  // exits (invariant I27). Pass an empty `ports` to cancel it. Does nothing on platforms where natsctl cannot
  // start a background process.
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

// Returns the path on the node's host where `file` is backed up before a reload replaces it.
// `change` is the reload's FileChange::id.
plan::fs::path backup_path(const plan::Node& node,
                           const std::string& change,
                           const plan::fs::path& file);

// Returns the path of a marker file that exists as long as the host holds the backup for `change`.
plan::fs::path backup_marker(const plan::Node& node, const std::string& change);

}  // namespace platform
