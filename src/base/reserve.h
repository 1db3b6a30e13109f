// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/files.h"

// Reserves disk space for later writes, so that they succeed on a full disk. On file systems
// without reservation (NFS before 4.2) this only checks that the space is currently free.
namespace base {

// Reserves disk space for appending `bytes` bytes to the file. The reservation persists after this
// process exits.
Result<void> reserve_space(const fs::path& file, std::uint64_t bytes);

}  // namespace base
