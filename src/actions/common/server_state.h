// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"
#include "platform/server_control.h"

#include <string>

namespace actions {

// What is running on a node now, compared with the baseline from the start of the run.
enum class ServerState {
  original,    // still the baseline process
  restarting,  // the platform is restarting the server
  target,      // a new process that runs the target version
  previous,    // a new process that runs the previous version
  other,       // a new process that runs some other version
  down,
};

// Classifies a node from its host facts and monitoring sample. `sample` may be null or empty. No
// I/O.
ServerState server_state(const std::string& target,
                         const cluster::NodeBaseline& before,
                         const platform::Facts& facts,
                         const cluster::Sample* sample);

}  // namespace actions
