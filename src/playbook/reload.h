// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "playbook/playbook.h"

#include <set>
#include <string>
#include <vector>

// Stores the inputs of `natsctl reload` in step arguments, where checks, actions and rollbacks can
// read them. No I/O.
namespace playbook {

inline constexpr const char* kReload = "reload";  // playbook name
inline constexpr const char* kReloadConfig = "reload-config";

// Argument of a cluster-wide step that lists the affected servers, separated by commas.
inline constexpr const char* kNodes = "nodes";

// The source of the new config files. If empty, the files were edited in place and natsctl has no
// copy of the previous versions.
struct FileSource {
  std::string path = {};      // absolute local file or directory; may contain {node}
  std::string restores = {};  // alternative to `path`: ID of the change to revert
  std::string change = {};    // ID of this change; identifies the new files and the backups

  bool empty() const { return path.empty() && restores.empty(); }
};

// Records `source` in the playbook. If `source` is empty, removes the steps that install and
// restore files.
void add_file_source(Playbook& playbook, const FileSource& source);
FileSource file_source_of(const Steps& steps);

// Returns the servers whose config this step reloads or whose config files it handles.
std::vector<std::string> nodes_of_step(const Step& step);

// Returns the servers that are reloaded rather than restarted.
std::vector<std::string> reloaded_nodes(const Steps& steps);

bool reloads_together(const Steps& steps);

// Returns the servers that have loaded the new config, given the IDs of the completed steps.
std::vector<std::string> nodes_with_new_config(const Steps& steps,
                                               const std::set<std::string>& done);

// See describe_progress() in operation_type.h.
std::string describe_stopped_reload(const Steps& steps, const std::set<std::string>& done);

}  // namespace playbook
