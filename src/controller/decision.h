// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "controller/workload.h"

#include <optional>
#include <string>
#include <vector>

// Decides the controller's next action for a StatefulSet that has no active run. The decision
// depends only on state stored in Kubernetes, so the controller can be killed at any time. No I/O.
namespace controller {

// The parameters of a `natsctl restart` or `natsctl reload` run that the controller should start.
// That run also completes or undoes any earlier run that was left unfinished.
struct Job {
  std::string evicted = {};  // Pod to drain for eviction; if empty, outdated Pods are replaced
  std::vector<std::string> accept = {};
  bool is_reload = false;  // load the config and certificates instead of replacing Pods
};

struct Decision {
  platform::ControllerState state = platform::ControllerState::waiting;
  std::string reason = {};
  std::optional<Job> job = {};
};

// A pending eviction request.
struct EvictionRequest {
  std::string pod = {};    // empty if there is none
  bool is_urgent = false;  // half of the eviction timeout has passed
};

// Returns the next state and the job to start, if any. A rollout comes before an eviction, unless the
// eviction is urgent, or the rollout has stopped and the Pod already has the current template.
// `current` means only that nothing is left to do; the caller must still check the servers' health.
Decision decide(const Workload& workload, const EvictionRequest& eviction);

// Returns a sentence with Kubernetes' reason why a Pod cannot start, or an empty string.
std::string describe_blocked_pod(const Workload& workload);

// Returns whether the current template was refused or has failed. An eviction does not change that.
bool has_rollout_stopped(const Workload& workload);

// Returns whether the workload is in `state`, and Workload::desired() has not changed
// since that state was recorded.
bool is_still_in_state(platform::ControllerState state, const Workload& workload);

}  // namespace controller
