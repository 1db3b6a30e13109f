// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "playbook/playbook.h"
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
  OperationKind kind = OperationKind::rolling_change;
  std::string name;          // in the journal
  std::string noun;          // "replacement"
  std::string heading = {};  // of the progress display; empty: the target version
  Occasion checks = Occasion::before_run;
  // Each member has a turn, and ends on the plan's release. Otherwise they may run any releases.
  bool takes_turns = false;
  // Streams may get back old messages, so their counters at the start do not apply at the end.
  bool restores_messages = false;
  // The failure of a member's change ends the run, after its recovery. The operator has to correct the input.
  bool ends_on_failure = false;
  // Pending edits of the config are intended, and a server restarts only if they require it.
  bool applies_config_edits = false;
  bool is_undone_by_new_run = false;  // otherwise a rollback is a part of the run
};

const OperationType& operation_of(const Steps& steps);

// Decides by the actions, so that an edited copy of a built-in playbook keeps its kind.
OperationKind operation_kind_of(const Playbook& playbook);

base::Result<OperationKind> parse_operation(const std::string& name);

// Returns which checks precede the steps. Steps that restart a server get all checks of a restart.
Occasion occasion_of(const Steps& steps);

// Returns how far a stopped run has come, from the IDs of its completed steps and its pending undo.
// Returns nothing if the versions of the servers tell that.
std::optional<std::string> describe_progress(const Steps& steps,
                                             const std::set<std::string>& done,
                                             const std::vector<std::string>& undo);

}  // namespace playbook
