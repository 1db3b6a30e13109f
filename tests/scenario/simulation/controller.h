// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "controller/control_loop.h"
#include "tests/scenario/simulation/kubernetes.h"

namespace simulation {

// One replica of `natsctl controller`, in a thread, with its real runs in further threads. Destroying it is like
// killing it. Only one run at a time may exist in a Simulation.
class Controller {
 public:
  // `directory` has the file `password` of the system user `sys`. Adds the controller's log to `log`. With an `identity`, it takes part in leader election.
  Controller(Simulation& simulation,
             Kubernetes& kubernetes,
             const fs::path& directory,
             std::string& log,
             const std::string& identity = {});

  // Asks the webhook, and returns whether it admits the eviction.
  bool request_eviction(const std::string& pod);

  const controller::View& view() const { return view_; }

 private:
  Kubernetes& kubernetes_;
  platform::Kubectl kubectl_;
  controller::Evictions evictions_{10min};
  controller::LeaderElection election_;
  controller::Reconciler reconciler_;
  controller::View view_;
  base::Thread thread_;
};

// Returns a kubectl context that no other simulated process has, so that they share no cache.
plan::ExecutorSpec new_kubectl_context();

}  // namespace simulation
