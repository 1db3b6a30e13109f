// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/plan.h"

#include <string>

namespace platform {

// Returns who changes these servers, for the journal and the history: "alice@laptop". On Kubernetes, the
// user that the API server has authenticated comes first: "alice@example.com (alice@laptop)".
std::string operator_name(const plan::Plan& plan);

}  // namespace platform
