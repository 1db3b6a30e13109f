// SPDX-License-Identifier: Apache-2.0
#include "actions/common/manual_commands.h"

#include "base/shell.h"

namespace actions {

const plan::Node* manual_node(const plan::Plan& plan, const playbook::Step& step) {
  return plan.find(step.node);
}

std::unique_ptr<platform::Runbook> runbook_of(const plan::Plan& plan, const plan::Node& node) {
  return platform::make_runbook(node, plan.release_of(node));
}

std::string quoted(const std::string& text) {
  return base::shell_word(text);
}

}  // namespace actions
