// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/proc.h"
#include "base/result.h"
#include "plan/plan.h"

#include <string>

// A temporary node that is a process takes its user from a member of its host. It can therefore run that
// member's binary, too (I30).
namespace platform {

// Returns that member: the one that the temporary node copies, or else another process of its host;
// nullptr if there is none. Pure.
const plan::Node* neighbor_of_temp_node(const plan::Plan& plan);

// Returns whether the temporary node runs where that member does, and as its user. Pure.
bool has_rights_of(const plan::Plan& plan, const plan::Node& member);

// Stages the binary of a process on the node's host as a release of the node. It does not leave that
// host. Idempotent.
base::Result<void> stage_binary_of_process(const plan::Node& node,
                                           const base::ProcessId& process,
                                           const std::string& version);

}  // namespace platform
