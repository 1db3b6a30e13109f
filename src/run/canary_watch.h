// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "canary/observer.h"
#include "run/runner_context.h"

#include <string>
#include <vector>

namespace run {

// Observes the applications during those steps of a run that need it.
class CanaryWatch {
 public:
  // The arguments must outlive this object.
  CanaryWatch(RunnerContext& context, const RunState& state) : context_(context), state_(state) {}

  // Starts, updates or stops the observation before the step, and sets RunnerContext::canary.
  void follow(const playbook::Step& step);

  // Waits until the usual traffic is known, if the step is the first reload.
  base::Result<void> learn_traffic_before(const playbook::Step& step, const std::stop_token& stop);

  // Returns the lines of Ending::canary for a run that stops for this reason, with these open risks.
  std::vector<std::string> summarize(Reason reason, const std::vector<std::string>& risks);

 private:
  RunnerContext& context_;
  const RunState& state_;
  canary::Observer observer_{context_.plan, context_.poller, *context_.flows};
  bool has_learned_traffic_ = false;
};

}  // namespace run
