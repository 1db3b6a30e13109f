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

// The name of the step argument that holds a comma-separated list of the affected servers. Used by
// cluster-wide steps.
inline constexpr const char* kNodes = "nodes";

// Specifies where the new config files of a reload come from. An empty FileSource means that the
// operator edited the files in place, so natsctl has no copy of the previous versions.
struct FileSource {
  std::string path = {};      // absolute local file or directory; may contain {node}
  std::string restores = {};  // alternative to `path`: ID of the change to revert
  std::string change = {};    // ID of this change; identifies the new files and the backups

  bool empty() const { return path.empty() && restores.empty(); }
};

// Stores the location of the new config files in the playbook. If `source` is empty (the files were
// edited in place), removes the steps that install and restore config files.
void add_file_source(Playbook& playbook, const FileSource& source);
FileSource file_source_of(const Steps& steps);
bool restores_files(const Playbook& playbook);  // its source has FileSource::restores

// Returns the names of the servers that a step of `natsctl reload` applies to.
std::vector<std::string> nodes_of_step(const Step& step);

// Returns the servers that are reloaded rather than restarted.
std::vector<std::string> reloaded_nodes(const Steps& steps);

bool reloads_together(const Steps& steps);

// Returns the servers that have loaded the new config, given the IDs of the completed steps.
std::vector<std::string> nodes_with_new_config(const Steps& steps,
                                               const std::set<std::string>& done);

// Returns a message that tells the operator which servers had loaded the new config when the reload
// stopped. `done` contains the IDs of the completed steps.
std::string describe_stopped_reload(const Steps& steps, const std::set<std::string>& done);

}  // namespace playbook
