// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"

namespace actions {

extern const findings::Kind kTempNodeCannotJoin;

// Fails if the temporary node is missing a route, and the server logs show that TLS or
// authentication is the cause. The error has the risk kTempNodeCannotJoin, unless the operator has
// accepted that risk or the run cannot continue without the node. Read-only.
base::Result<void> check_temp_node_not_rejected(Context& context);

}  // namespace actions
