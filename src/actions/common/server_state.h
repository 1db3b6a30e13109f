// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"
#include "platform/server_control.h"

#include <string>

namespace actions {

// Describes what is running on a node now, compared with the start of the run.
enum class ServerState {
  original,    // the same process as at the start of the run
  restarting,  // the platform is restarting the server
  target,      // a new process that runs the target version
  previous,    // a new process that runs the previous version
  other,       // a new process that runs some other version
  down,
};

// Determines whether a node's server has restarted since `before`, and whether it now runs the
// `target` version. Uses the process state reported by the host (`facts`) and the latest monitoring
// `sample`, which may be null or empty. No I/O.
ServerState server_state(const std::string& target,
                         const cluster::NodeBaseline& before,
                         const platform::Facts& facts,
                         const cluster::Sample* sample);

}  // namespace actions
