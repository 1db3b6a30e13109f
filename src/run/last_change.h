// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/cluster_history.h"

#include <chrono>

// Finds the change that `natsctl rollback CLUSTER` undoes. Whoever controls a server can write its
// history, so no copy decides for another server (invariant I47). No I/O.
namespace run {

// By how much the clocks of two machines may differ.
inline constexpr auto kMaxClockSkew = std::chrono::minutes(15);

// Returns the last change of version or config. The order is that of each copy, so clocks do not
// affect it. Fails with ErrorCode::not_found if there is none, and with ErrorCode::refused unless:
//
// - It is the last change in the copy of each server that it touched, and in at least two copies if
//   there are several.
// - The other copies end with an earlier change, or are empty, as after an absence of their servers.
// - No copy dates its last change after `now`.
base::Result<HistoryEntry> find_last_change(const ClusterHistory& history, base::WallTime now);

// Returns the change with that number. Fails with ErrorCode::not_found if there is none, and with
// ErrorCode::refused unless the copy of each server that it touched has it under that number, as do at
// least two copies if there are several.
base::Result<HistoryEntry> find_numbered_change(const ClusterHistory& history, std::int64_t number);

}  // namespace run
