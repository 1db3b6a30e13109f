// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "controller/child_run.h"
#include "controller/lockout.h"
#include "controller/workload.h"

#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace controller {

struct Health {
  platform::ControllerState state;  // current, waiting or unhealthy
  std::string reason = {};          // empty for `current`
  LoginsByPod logins = {};
};

// Checks the servers of a StatefulSet with `natsctl status`: whenever the StatefulSet or a Pod
// changes, and otherwise once a minute. A fault is `unhealthy` once it has lasted ten seconds.
// Not thread-safe.
class HealthWatch {
 public:
  using Start = std::function<base::Result<std::unique_ptr<ChildRun>>()>;

  explicit HealthWatch(Start start) : start_(std::move(start)) {}

  // Starts a check if one is due, and reads its output without blocking or calling the API server.
  // Returns whether update() has a new result to evaluate.
  bool poll();

  // Returns the health of the servers, or nullopt until a check has seen the workload as it is now.
  std::optional<Health> update(const Workload& workload);

 private:
  void evaluate(const RunOutput& output, const Workload& workload);

  const Start start_;
  std::unique_ptr<ChildRun> child_;
  std::optional<RunOutput> output_;  // of a check that has ended
  base::Time due_ = {};              // the next check, or the timeout of the running one
  std::string observed_;             // identifies the workload
  bool is_fresh_ = false;            // `health_` is about that workload
  std::optional<base::Time> problem_since_;
  std::optional<base::Time> fault_since_;
  Health health_{platform::ControllerState::waiting};
};

}  // namespace controller
