// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/piped_process.h"
#include "controller/run_output.h"

#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace controller {

// A command of this program in a process of its own, so that the controller stays small, and outlives its
// failure. The destructor kills it: the next run finishes its work (I28). Not thread-safe.
class ChildRun {
 public:
  static base::Result<std::unique_ptr<ChildRun>> start(std::vector<std::string> arguments);

  virtual ~ChildRun() = default;

  // Reads what it has printed, without blocking. Returns whether it has ended.
  virtual bool read(const std::function<void(const std::string& line)>& log) = 0;

  virtual const RunOutput& output() const = 0;
};

}  // namespace controller
