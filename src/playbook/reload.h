// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "playbook/playbook.h"

#include <set>
#include <string>
#include <vector>

// What `natsctl reload` records in its steps, so that checks, actions and a rollback know it. Pure.
namespace playbook {

inline constexpr const char* kReload = "reload";  // the playbook
inline constexpr const char* kReloadConfig = "reload-config";

// The argument of a step for the whole cluster with the members that it concerns, separated by commas.
inline constexpr const char* kNodes = "nodes";

// Where the new config files come from. Empty: they are in place already, and natsctl has no old ones.
struct FileSource {
  std::string path = {};      // of a file or a directory on this host; absolute, may contain {node}
  std::string restores = {};  // instead of a path: the change whose previous files return
  std::string change = {};    // identifies the new files, and the copies of those that they replace

  bool empty() const { return path.empty() && restores.empty(); }
};

// Records the source. Without one, it removes the steps that would handle files.
void add_file_source(Playbook& playbook, const FileSource& source);
FileSource file_source_of(const Steps& steps);

// Returns the members that reload their config in this step, or whose files it concerns.
std::vector<std::string> nodes_of_step(const Step& step);

// Returns the members that a step reloads, and so does not restart.
std::vector<std::string> reloaded_nodes(const Steps& steps);

bool reloads_together(const Steps& steps);

// Returns the members whose steps are all done.
std::vector<std::string> nodes_with_new_config(const Steps& steps,
                                               const std::set<std::string>& done);

// See describe_progress() in operation_type.h.
std::string describe_stopped_reload(const Steps& steps, const std::set<std::string>& done);

}  // namespace playbook
