// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"
#include "base/result.h"

#include <filesystem>

namespace actions {

// Adds the replica of the stream's leader to the backup in `root`, unless it is already there.
base::Result<void> back_up_stream(Context& context,
                                  const cluster::RaftGroupView& stream,
                                  const std::filesystem::path& root);

}  // namespace actions
