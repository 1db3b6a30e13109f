// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"

#include <filesystem>

namespace base {

// Like create_own_directory(), but every user may pass through the directories that this creates, whatever
// the umask is. Use it for the path to a binary that another user runs.
Result<void> create_searchable_directory(const std::filesystem::path& directory);

}  // namespace base
