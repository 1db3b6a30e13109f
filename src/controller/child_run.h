// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/piped_process.h"
#include "controller/run_output.h"

#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace controller {

// Runs a natsctl command in a child process, which keeps the controller's memory use low and
// isolates it from crashes. The destructor kills the child; the next run completes any unfinished
// work (invariant I28). Not thread-safe.
class ChildRun {
 public:
  static base::Result<std::unique_ptr<ChildRun>> start(std::vector<std::string> arguments);

  virtual ~ChildRun() = default;

  // Reads the child's pending output without blocking. Returns true once the child has exited.
  virtual bool read(const std::function<void(const std::string& line)>& log) = 0;

  virtual const RunOutput& output() const = 0;
};

}  // namespace controller
