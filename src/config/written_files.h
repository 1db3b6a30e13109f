// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/config_files.h"

namespace config {

// Returns whether the timestamps show that one of the server's files was written or replaced after
// the server last loaded its config. Unlike may_have_changed(), returns false when the time is
// unknown, or if only the owner, mode or label of the file or of a directory has changed.
bool was_written_since_load(const ServerOnHost& server, const plan::fs::path& file);

}  // namespace config
