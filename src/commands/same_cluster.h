// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "commands/session.h"
#include "run/run_state.h"

#include <optional>
#include <string>

// Two plans are of the same cluster if they have a server with the same name and client address, and
// none of their common nodes is in different places (platform/place.h). Staging and production often
// differ only in their places.
namespace commands {

// Compares the cluster of a stored run with `plan`, whose nodes are at `target`. Whatever cannot be
// read of the run counts as equal.
bool may_be_same_cluster(const run::RunStore& store,
                         const run::RunState& stored,
                         const plan::Plan& plan,
                         const StoredTarget& target);

// Returns the name of the state lock. Plans of one cluster get different names if they list other
// servers, or reach them in another way. If two such runs start at once, the leases keep them apart.
std::string state_lock_name(const Session& session);

// Returns the process that holds the session's state lock, or executes a run on the same cluster.
std::optional<run::LockHolder> find_lock_holder(const Session& session);

}  // namespace commands
