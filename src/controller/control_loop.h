// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "controller/leader_election.h"
#include "controller/metrics.h"
#include "controller/reconciler.h"

#include <functional>

namespace controller {

struct ControlLoop {
  platform::Kubectl& kubectl;
  Reconciler& reconciler;
  Evictions& evictions;
  LeaderElection* election = nullptr;  // null for a single replica
  std::function<base::Result<void>(const View&)> publish = [](const View&) {
    return base::Result<void>();
  };

  // Runs a pass whenever a StatefulSet changes, an eviction arrives or the reconciler asks for one, and
  // publishes the result. Returns once the calling thread's WaitContext is canceled.
  void run(View view = {}) const;
};

}  // namespace controller
