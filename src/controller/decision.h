// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "controller/workload.h"

#include <optional>
#include <string>
#include <vector>

// What the controller does next with a StatefulSet for which it has no run. That depends only on what
// Kubernetes shows, so the controller can be killed at any time. Pure.
namespace controller {

// A run of `natsctl restart`. It also finishes or undoes what an earlier one has left.
struct Job {
  std::string evicted =
      {};  // the Pod that it prepares for an eviction; empty: it replaces the outdated ones
  std::vector<std::string> accept = {};
};

struct Decision {
  platform::ControllerState state = platform::ControllerState::waiting;
  std::string reason = {};
  std::optional<Job> job = {};
};

// `evicted` is a Pod whose eviction is requested, or empty.
Decision decide(const Workload& workload, const std::string& evicted);

// Returns whether the status has this state for the present template and acceptances.
bool is_still(platform::ControllerState state, const Workload& workload);

}  // namespace controller
