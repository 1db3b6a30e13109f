// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/logins.h"
#include "controller/workload.h"

#include <map>
#include <string>

// Detects applications that a change has locked out of some servers. No I/O.
//
// The preflight checks cannot test a hashed password, and a Pod that restarts by itself bypasses
// them. The rejected clients then move to the other servers, so every later check would pass, and
// the next rollout would lock them out of those too. The controller therefore remembers a lockout.
//
// A lockout begins when a server that has changed since the baseline rejects an application that was
// connected before. It ends when
// - that server, or one that has loaded its config later or has also rejected the application,
//   accepts it,
// - its cause was reverted, and all servers have loaded that, or
// - the operator accepts actions::kLockoutRisk.
// Time alone never ends it, because a rejected client may not try that server again for weeks.
namespace controller {

using LoginsByPod = std::map<std::string, cluster::Logins>;

// Returns whether the StatefulSet's annotations accept actions::kLockoutRisk.
bool accepts_lockout(const Workload& workload);

// Returns the objects whose change may have caused the lockout, or nothing if that was reverted or there
// is no lockout. If the settings for authentication have changed, only those need to be reverted.
std::vector<std::string> find_lockout_causes(const Workload& workload);

// Updates the lockout and the baseline in the workload's history. `logins` is empty unless a health
// check has seen the present Pods and inputs.
void track_applications(Workload& workload, const LoginsByPod& logins);

}  // namespace controller
