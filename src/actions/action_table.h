// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"

#include <string>
#include <vector>

// The table of all actions. Each action's source file documents what the action does and when it
// refuses to run.
namespace actions {

const std::vector<Action>& action_table();

// Returns the action with the given name, or nullptr if there is none.
const Action* find_action(const std::string& name);

}  // namespace actions
