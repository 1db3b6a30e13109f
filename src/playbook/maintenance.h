// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "playbook/playbook.h"

#include <string>

// Host maintenance (--run, --run-local and --reboot). These options are converted to per-server
// steps, so they are journaled and work with any playbook that restarts servers. No I/O.
namespace playbook {

inline constexpr const char* kMaintainHost = "maintain-host";
inline constexpr const char* kRebootHost = "reboot-host";

// Argument names for the maintenance steps. The compiler sets kHost to the node's host name.
inline constexpr const char* kRun = "run";
inline constexpr const char* kRunLocal = "run_local";
inline constexpr const char* kIf = "if";
inline constexpr const char* kHost = "host";

// The playbook that `natsctl controller` uses to drain a Pod for eviction.
inline constexpr const char* kEviction = "eviction";

struct MaintenanceOptions {
  enum class Reboot { never, if_required, always };

  std::string run;        // shell command to run on each server's host
  std::string run_local;  // shell command to run locally for each server
  Reboot reboot = Reboot::never;

  bool empty() const { return run.empty() && run_local.empty() && reboot == Reboot::never; }
};

// Adds the maintenance steps to `playbook`. The commands run after the server is drained and before
// the release is switched, and a reboot replaces the restart. Returns false if the playbook does
// not restart any servers.
bool add_maintenance(Playbook& playbook, const MaintenanceOptions& options);

// Returns whether the playbook contains a host maintenance step. The second overload checks the
// compiled steps of a single node.
bool maintains(const Playbook& playbook);
bool maintains(const Steps& steps, const std::string& node);

}  // namespace playbook
