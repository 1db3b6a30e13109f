// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "playbook/playbook.h"

#include <string>

// Maintenance of hosts: --run, --run-local and --reboot. They become steps in the turn of each member of
// any playbook that restarts servers, and so are journaled. Pure.
namespace playbook {

inline constexpr const char* kMaintainHost = "maintain-host";
inline constexpr const char* kRebootHost = "reboot-host";

// Arguments of these steps. The compiler adds the name of the node's host.
inline constexpr const char* kRun = "run";
inline constexpr const char* kRunLocal = "run_local";
inline constexpr const char* kIf = "if";
inline constexpr const char* kHost = "host";

// The playbook with which `natsctl controller` prepares an eviction, and what its run says once the
// cluster can do without the Pod.
inline constexpr const char* kEviction = "eviction";
inline constexpr const char* kReadyForEviction = "waiting for the eviction";

struct MaintenanceOptions {
  enum class Reboot { never, if_required, always };

  std::string run;        // a shell command for each host
  std::string run_local;  // one for this host
  Reboot reboot = Reboot::never;

  bool empty() const { return run.empty() && run_local.empty() && reboot == Reboot::never; }
};

// The commands come after the clients have moved, and before the release changes. The reboot takes the
// place of the restart. Returns false if the playbook restarts no server.
bool add_maintenance(Playbook& playbook, const MaintenanceOptions& options);

// Return whether a step maintains a host: at all, or for this node.
bool maintains(const Playbook& playbook);
bool maintains(const Steps& steps, const std::string& node);

}  // namespace playbook
