// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "controller/workload.h"

#include <optional>
#include <string>
#include <vector>

// Decides the controller's next action for a StatefulSet that has no active run. The decision
// depends only on state stored in Kubernetes, so the controller can be killed at any time. No I/O.
namespace controller {

// The parameters of a `natsctl restart` run that the controller should start. That run also
// completes or undoes any earlier run that was left unfinished.
struct Job {
  std::string evicted = {};  // Pod to drain for eviction; if empty, outdated Pods are replaced
  std::vector<std::string> accept = {};
};

struct Decision {
  platform::ControllerState state = platform::ControllerState::waiting;
  std::string reason = {};
  std::optional<Job> job = {};
};

// Returns the next state and the job to start, if any. `evicted` is the name of a Pod with a
// pending eviction request, or empty.
Decision decide(const Workload& workload, const std::string& evicted);

// Returns whether the workload is in `state`, and neither the Pod template nor the accepted risks
// have changed since that state was recorded.
bool is_still_in_state(platform::ControllerState state, const Workload& workload);

}  // namespace controller
