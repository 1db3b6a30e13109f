// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/diagnosis.h"
#include "platform/executor.h"

namespace cluster {

// Asks the platform about the process of a server that does not respond to monitoring, and how it
// exited. Returns an empty inspection for a server that responds, or if the host cannot be reached.
Inspection inspect_process(const plan::Node& node,
                           const Snapshot& now,
                           platform::Executor& executor);

// Like inspect_process(), but also fetches the certificate that a responding server presents to
// clients. The server may log that handshake as an error.
Inspection inspect_server(const plan::Node& node,
                          const Snapshot& now,
                          platform::Executor& executor);

}  // namespace cluster
