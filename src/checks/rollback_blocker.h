// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"
#include "plan/plan.h"

#include <cstdint>
#include <string>

namespace checks {

// Returns why a node must not return to its previous release after the new one has run: that release
// cannot read or serve what is in the JetStream store. Empty if it may. Accepting no-rollback means
// living with this, so it does not change the answer.
std::string rollback_blocker(const plan::Plan& plan,
                             const cluster::Snapshot& now,
                             const std::string& node,
                             const cluster::NodeBaseline& before);

// Returns whether the last output of an exited server proves that it did not open its JetStream
// store, so that the previous release can be started again. Ignores the output of the previous
// process, `pid_before`; with 0 or 1, as in a container, there is none.
bool exited_before_opening_store(const std::string& last_output, std::uint64_t pid_before);

}  // namespace checks
