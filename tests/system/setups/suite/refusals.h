// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/process.h"
#include "tests/system/setups/suite/platform.h"

#include <set>
#include <string>

namespace setups {

// Returns whether the command runs without any argument that names the cluster.
bool uses_selected_context(const std::string& command, const Setup& setup);

struct Remedy {
  Words options = {};               // to add to the command
  bool enables_monitoring = false;  // the servers must be restarted with a monitoring port
};

// Judges the refusals of one command. Whether a refusal is needed follows from the setup's choices
// alone; natsctl's output only has to name the remedy.
class Refusals {
 public:
  explicit Refusals(std::string command) : command_(std::move(command)) {}

  // Returns what natsctl has told the operator to do. Throws std::runtime_error if the command has
  // failed, if the refusal is not needed, or if it names no remedy that has not been tried yet.
  Remedy find_remedy(const Setup& setup,
                     const Platform& platform,
                     const base::CommandResult& result);

 private:
  const std::string command_;
  std::set<std::string> tried_;
};

}  // namespace setups
