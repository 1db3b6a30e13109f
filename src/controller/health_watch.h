// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "controller/child_run.h"
#include "platform/kubernetes/controller_status.h"

#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace controller {

// Checks the servers of an idle StatefulSet with `natsctl status`: immediately, and then once a
// minute. A problem is reported as `unhealthy` only if the next check, ten seconds later, confirms
// it. All Pods must be ready. Not thread-safe.
class HealthWatch {
 public:
  struct Verdict {
    platform::ControllerState state;  // current, waiting or unhealthy
    std::string reason = {};          // empty for `current`
  };

  // Starts a check with `start` if one is due, and reads its output without blocking. Returns the
  // latest verdict, or nullopt until the first check has ended.
  const std::optional<Verdict>& update(
      const std::function<base::Result<std::unique_ptr<ChildRun>>()>& start);

  bool is_checking() const { return child_ != nullptr; }

 private:
  void evaluate(const RunOutput& output);

  std::unique_ptr<ChildRun> child_;
  base::Time due_ = {};
  int problems_ = 0;  // consecutive checks that did not find all servers healthy
  std::optional<Verdict> verdict_;
};

}  // namespace controller
