// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <vector>

// Finds and removes run records on the local host. Run records are stored by client port (see
// host/host_record_store.h), so a new server that reuses a port could otherwise inherit a stale
// one.
namespace platform {

// Returns the local directories that hold run records for a server with client port `port`,
// including directories owned by other users.
std::vector<std::filesystem::path> local_record_directories(int port);

// Removes the run records and the history for a client port, where permissions allow. Use only for
// servers that no longer exist.
void remove_local_records(int port);

}  // namespace platform
