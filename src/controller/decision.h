// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "controller/health_watch.h"
#include "controller/workload.h"

#include <optional>
#include <string>
#include <vector>

// Decides the controller's next action for a StatefulSet that has no active run. The decision
// depends only on the servers and on state stored in Kubernetes, so the controller can be killed at any time. No I/O.
namespace controller {

// The parameters of a `natsctl restart` or `natsctl reload` run that the controller should start.
// That run also completes or undoes any earlier run that was left unfinished.
struct Job {
  std::string evicted = {};  // Pod to drain for eviction; if empty, outdated Pods are replaced
  std::vector<std::string> accept = {};
  bool is_reload = false;              // load the config and certificates instead of replacing Pods
  std::vector<std::string> only = {};  // if set, the other outdated Pods are left to the next job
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

// Returns the state and the job to start, if any. A rollout comes before an eviction, unless the
// eviction is urgent, or the rollout has stopped and the Pod is up to date. `health` is nullopt while
// the servers are being checked. `problem` is why the last attempt at this job is to be repeated.
Decision decide(const Workload& workload,
                const EvictionRequest& eviction,
                const std::optional<Health>& health,
                const std::string& problem = {});

// Returns "add ID to the annotation natsctl/accept".
std::string how_to_accept(const std::vector<std::string>& risks);

// Returns a sentence with Kubernetes' reason why a Pod cannot start, or an empty string.
std::string describe_blocked_pod(const Workload& workload);

// Returns whether the pending change was refused or has failed. An eviction does not change that.
bool has_rollout_stopped(const Workload& workload);

}  // namespace controller
