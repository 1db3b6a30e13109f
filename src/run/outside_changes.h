// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/cluster_history.h"

#include <string>
#include <vector>

// Finds the changes of version that no run has recorded, such as an upgrade by runbook. No I/O.
namespace run {

struct ServerVersions {
  std::string member;
  std::string running;                 // empty if the server does not respond
  std::vector<std::string> kept = {};  // the releases in its executor.dir
};

struct OutsideChange {
  std::string from;
  std::string to;
  std::vector<std::string> servers = {};
};

// Compares each running version with the last change that has reached the server. Without such a
// change, an older release that a runbook has kept shows the upgrade.
std::vector<OutsideChange> find_outside_changes(const ClusterHistory& history,
                                                const std::vector<ServerVersions>& servers);

}  // namespace run
