// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/run_services.h"

#include <functional>

namespace support {

// Lets a test execute an action on a member without a run.
struct FakeRun final : actions::OutsideRun {
  using OutsideRun::OutsideRun;

  actions::StepResult wait_until_safe_to_stop() override { return safe_to_stop; }

  void report_conditions(const std::vector<gates::ConditionResult>&) override { while_waiting(); }

  actions::StepResult safe_to_stop = {};
  std::function<void()> while_waiting = [] {};
};

// Drops the evidence, for tests of the error alone.
inline base::Result<void> error_of(const actions::StepResult& result) {
  return result ? base::Result<void>() : result.failure().error;
}

}  // namespace support
