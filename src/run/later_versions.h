// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "findings/finding.h"
#include "run/cluster_history.h"

#include <string>

// Detects that a server's version has been changed after the change that a rollback undoes
// (invariant I47). No I/O.
namespace run {

extern const findings::Kind kUntouchedServer;

// The rollback of one server.
struct VersionRollback {
  std::string node;
  std::string running;  // empty if the server does not respond
  std::string goal;
};

// Returns the risks that name the later runs, or a change outside natsctl.
findings::Findings check_later_versions(const ClusterHistory& history,
                                        const HistoryEntry& undone,
                                        const VersionRollback& rollback);

// Returns "the reload by bob@desktop (run 20270109-101502-prod-1abf67)".
std::string name_of_change(const HistoryEntry& entry);

// Returns whether the entry is that of a completed rollback, or of a run that has been rolled back.
bool is_undone(const HistoryEntry& entry);

}  // namespace run
