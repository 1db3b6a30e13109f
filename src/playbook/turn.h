// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "playbook/step.h"

#include <string>
#include <vector>

// The parts of a member's turn that a run repeats when it recovers the member or rolls it back. No I/O.
namespace playbook {

struct Turn {
  std::vector<Step> preparation = {};  // all that precedes the replacement
  std::vector<Step> replacement = {};  // selects the release, and restarts the server
  // The undo steps that prepare the server for a rollback.
  std::vector<Step> before_rollback = {};
  // Those that verify its stream data afterwards, and the best-effort steps that they depend on.
  std::vector<Step> after_rollback = {};
};

Turn turn_of(const Steps& steps, const std::string& node);

// Adds the conditions of the read-only steps that precede `stop` in its member's turn. The gate gets
// the name and the timeout of the last one.
void add_earlier_conditions(Gate& gate, const Steps& steps, const Step& stop);

// Returns whether a step of the member restarts its server.
bool restarts(const Steps& steps, const std::string& node);

}  // namespace playbook
