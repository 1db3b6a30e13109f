// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "playbook/playbook.h"
#include "playbook/step.h"

#include <set>
#include <string>

// Static properties of each operation: rolling change, reload, repair, replacement and recovery restart. Checks, the
// runner and the output code read these properties instead of branching on the kind of operation.
// The operations themselves implement the interface in commands/operations/operation.h. No I/O.
namespace playbook {

// The points at which preflight checks can run. Each check in checks/check_table.cc lists the
// points at which it applies.
enum class CheckPhase {
  before_run,               // `check`, `upgrade`, `restart` and `rehearse`
  before_path,              // for each later hop of a multi-hop upgrade
  before_node,              // just before each node is changed, possibly days into the run
  before_rollback,          // `rollback`
  before_reload,            // `reload` without restarts
  before_repair,            // `repair`
  before_replacement,       // `replace`
  before_recovery_restart,  // `restart`, for a faulty server that it takes first
};

struct OperationType {
  OperationKind kind = OperationKind::rolling_change;
  std::string name;          // as recorded in the journal
  std::string noun;          // used in messages, such as "replacement"
  std::string heading = {};  // progress display title; empty: the target version
  CheckPhase checks = CheckPhase::before_run;
  // Whether servers are processed one at a time and must all end up on the plan's version. If
  // false, the servers may run any mix of versions.
  bool is_rolling = false;
  // Whether the operation may restore old messages, which invalidates the stream counters recorded
  // at the start of the run.
  bool restores_messages = false;
  // If true, a failure on one server triggers that server's recovery steps and then ends the run
  // instead of pausing it. Set for operations whose input must be corrected before a retry.
  bool ends_on_failure = false;
  // Whether the operation is meant to apply pending config edits. If so, a server is restarted only
  // when an edit requires it.
  bool applies_config_edits = false;
  // Whether the run restarts a faulty server, and so cannot expect a healthy cluster (I39).
  bool restarts_faulty_server = false;
  bool is_undone_by_new_run = false;  // if false, a rollback is part of the original run
};

const OperationType& operation_of(const Steps& steps);

// Infers the operation from the playbook's actions rather than its name, so that an edited copy of
// a built-in playbook is classified like the original.
OperationKind operation_kind_of(const Playbook& playbook);

base::Result<OperationKind> parse_operation(const std::string& name);

// Returns which set of preflight checks applies to `steps`. If any step restarts a healthy server,
// the full set for a rolling change applies.
CheckPhase check_phase_of(const Steps& steps);

// Returns a message that tells the operator how far a stopped reload or replacement got, given the
// completed step IDs and the pending undo actions. Returns nullopt for all other operations.
std::optional<std::string> describe_progress(const Steps& steps,
                                             const std::set<std::string>& done,
                                             const std::vector<std::string>& undo);

}  // namespace playbook
