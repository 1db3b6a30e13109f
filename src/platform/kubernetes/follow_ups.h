// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "plan/plan.h"
#include "platform/kubernetes/pod.h"
#include "platform/kubernetes/rollout.h"

#include <string>
#include <vector>

// Tells the operator how a run has left a StatefulSet, and which commands would change that. No I/O.
namespace platform {

struct LeftStatefulSet {
  StatefulSet set;
  Rollout rollout = {};
  std::vector<Pod> pods = {};
  base::Json helm_release = {};  // the result of read_helm_release()
  bool has_drifted = false;      // someone else has changed it during the run
};

// Returns the sentences for Deployment::manual_follow_ups().
std::vector<std::string> describe_follow_ups(const LeftStatefulSet& left,
                                             const plan::ExecutorSpec& spec);

}  // namespace platform
