// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "playbook/step.h"

#include <set>
#include <string>

// An operation is a kind of job that an operator asks for: a rolling change, a reload, a repair or a replacement.
// This is what checks, runs and outputs may know about it. They read a column, and never ask which
// operation it is. As for actions, the code is elsewhere: upgrade/operations/operation.h. Pure.
namespace playbook {

// When checks run. A row of checks/check_table.cc lists its occasions.
enum class Occasion {
  before_run,          // of a rolling change: `check`, `upgrade`, `restart` and `rehearse`
  before_path,         // for each further release on the path of an upgrade
  before_node,         // directly before a node is changed, which may be days later
  before_rollback,     // `rollback`
  before_reload,       // `reload`, if it restarts no server
  before_repair,       // `repair`
  before_replacement,  // `replace`
};

struct OperationType {
  std::string playbook;  // its built-in playbook; empty: all others
  std::string noun;      // "replacement"
  // Returns whether these are its steps. The journal has only those.
  bool (*has_steps)(const Steps&) = nullptr;
  Occasion checks = Occasion::before_run;
  // Each member has a turn, and ends on the plan's release. Otherwise they may run any releases.
  bool takes_turns = false;
  // Streams may get back old messages, so their counters at the start do not apply at the end.
  bool restores_messages = false;
  // The failure of a member's change ends the run, after its recovery. The operator has to correct the input.
  bool ends_on_failure = false;
  // Returns how far a stopped run has come, from the IDs of its completed steps and its pending undo.
  // Null: the turns of the members tell that.
  std::string (*describe_stop)(const Steps&,
                               const std::set<std::string>& done,
                               const std::vector<std::string>& undo) = nullptr;
};

const OperationType& operation_of(const Steps& steps);

}  // namespace playbook
