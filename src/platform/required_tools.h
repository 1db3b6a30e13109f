// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "plan/plan.h"
#include "platform/discovery.h"

// Checks for the external tools that natsctl relies on: ssh for hosts and kubectl for Kubernetes.
namespace platform {

// Returns ErrorCode::invalid if a tool needed to run the plan or to discover servers is not
// installed locally. The error names the tool and explains how to install it.
base::Result<void> check_required_tools(const plan::Plan& plan);
base::Result<void> check_required_tools(const Search& search);

}  // namespace platform
