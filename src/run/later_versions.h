// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "findings/finding.h"
#include "run/cluster_history.h"

#include <string>

// Detects that a server's version has been changed after the change that a rollback undoes
// (invariant I47). Serves a run's own rollback, and one that is a new run.
namespace run {

// The rollback of one server.
struct VersionRollback {
  const plan::Node& node;
  std::string running;  // empty if the server does not respond
  std::string goal;
  bool is_untouched = false;  // the change that is undone has not restarted the server
};

// Without a history, the files and the running versions still show a later change.
ClusterHistory read_history_or_empty(const plan::Plan& plan, platform::Executors& executors);

// Returns the risks that name the later runs, a change outside natsctl, or an untouched server.
findings::Findings check_later_versions(const ClusterHistory& history,
                                        const HistoryEntry& undone,
                                        const VersionRollback& rollback);

// Returns "the reload by bob@desktop (run 20270109-101502-prod-1abf67)".
std::string name_of_change(const HistoryEntry& entry);

// Returns whether the change of version accounts for a server that runs `version`.
bool may_leave_version(const HistoryEntry& change, const std::string& version);

// Returns whether the entry is that of a completed rollback, or of a run that has been rolled back.
bool is_undone(const HistoryEntry& entry);

}  // namespace run
