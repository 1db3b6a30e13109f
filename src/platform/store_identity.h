// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "base/process.h"

#include <filesystem>
#include <string>
#include <vector>

// Identifies the storage behind a directory, as a server sees it. Two servers use the same directory
// if they have an identity in common. The result is empty if nothing is known. No I/O.
namespace platform {

using Identities = std::vector<std::string>;

// A JetStream store that a server uses now, or will use after its restart.
struct Store {
  std::filesystem::path directory;  // may be relative to the server's working directory
  bool is_in_use = true;
};

// Returns a POSIX shell command for the host of server process `pid`. It sees through symlinks, bind
// mounts and private mounts. For a store in use, it also recognizes network file systems.
base::Command store_identity_command(int pid, const Store& store);
Identities read_store_identities(const std::string& output);

// `mounts` is the list from the engine's inspect response, and `engine` identifies that engine.
Identities identify_in_container(const base::Json& mounts,
                                 const std::string& engine,
                                 const std::filesystem::path& directory);

// `pod` is the Pod object, and `container` the entry of the server's container in its spec.
Identities identify_in_pod(const base::Json& pod,
                           const base::Json& container,
                           const std::filesystem::path& directory);

}  // namespace platform
