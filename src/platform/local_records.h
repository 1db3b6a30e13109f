// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <vector>

// Helpers for code that allocates ports for local servers and must avoid leftover run records. See
// host/host_record_store.h.
namespace platform {

// Returns the local run record directories for a client port, regardless of owner.
std::vector<std::filesystem::path> local_record_directories(int port);

// Removes the run record directories for a client port, where permissions allow. Use only for
// servers that no longer exist.
void remove_local_records(int port);

}  // namespace platform
