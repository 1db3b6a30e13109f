// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/plan.h"
#include "playbook/step.h"

#include <vector>

namespace cli {

// Returns the steps, between those that add and remove a temporary node which gives natsctl access
// to the system account. The plan must have a temporary node.
playbook::Steps with_access_node(const plan::Plan& plan, const std::vector<playbook::Step>& steps);

}  // namespace cli
