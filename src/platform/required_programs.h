// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "plan/plan.h"
#include "platform/discovery.h"

// natsctl reaches hosts with the user's ssh, and Kubernetes with the user's kubectl.
namespace platform {

// Returns ErrorCode::invalid, with the program and the remedy, if this host lacks one that the nodes
// of the plan or the search need.
base::Result<void> find_required_programs(const plan::Plan& plan);
base::Result<void> find_required_programs(const Search& search);

}  // namespace platform
