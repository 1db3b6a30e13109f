// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/executor.h"

namespace platform {

// Copies the binary of the node's running server to a file on this host: from its process, also if
// the file was replaced or deleted since; from a container or a Pod as a file of its image. Read-only
// for the node.
//
// ErrorCode::not_found if no server is running. A host and a Pod need a shell and base64.
base::Result<void> copy_server_binary(Executor& executor,
                                      const plan::Node& node,
                                      const plan::fs::path& to);

}  // namespace platform
