// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/plan.h"
#include "platform/runbook.h"
#include "playbook/step.h"

#include <memory>
#include <string>

// Helpers for the shell commands of a runbook. Pure.
namespace actions {

using platform::Lines;

// Returns the node of a step; nullptr if it has none.
const plan::Node* manual_node(const plan::Plan& plan, const playbook::Step& step);

// Returns the commands of the node's platform, for the plan's release.
std::unique_ptr<platform::Runbook> runbook_of(const plan::Plan& plan, const plan::Node& node);

// Quotes the text as one shell word, if necessary.
std::string quoted(const std::string& text);

}  // namespace actions
