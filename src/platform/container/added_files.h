// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/tar.h"
#include "platform/container/container.h"
#include "platform/container/engine.h"

#include <set>
#include <string>
#include <vector>

// The files that a server needs, and that come neither from its image nor from a mount. They were
// copied into the container's writable layer or edited there, so another container lacks them.
namespace platform {

using AddedFiles = std::vector<base::TarFile>;  // with absolute paths as names

// Returns the files and symlinks of the writable layer that the server's command line, environment
// or config names, and the config files themselves. Omits binaries, and the log and PID files.
// An empty `config` is taken from the command line. Read-only.
base::Result<AddedFiles> find_added_files(Engine& engine,
                                          const Container& container,
                                          const plan::fs::path& config);

// Returns whether the container's own start script has written the file, and so writes it in a new
// container too. No I/O.
bool is_generated_at_start(const Container& container, const base::TarFile& file);

// Returns the paths of the files and directories that were added or changed in the writable layer.
base::Result<std::set<plan::fs::path>> fetch_changed_paths(Engine& engine,
                                                           const Container& container);

// Reads a file, or a symlink itself. Returns ErrorCode::protocol for a directory.
base::Result<base::TarFile> fetch_container_file(Engine& engine,
                                                 const Container& container,
                                                 const plan::fs::path& file);

// Copies files into a container that natsctl has created, and that has never run.
base::Result<void> put_container_files(Engine& engine,
                                       const std::string& container,
                                       const AddedFiles& files);

}  // namespace platform
