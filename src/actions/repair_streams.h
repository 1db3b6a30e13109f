// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"

namespace actions {

// Makes the good replica the leader of each damaged stream that has lost a peer, because a new
// replica is copied from the leader. Fails without changing any data if the operator has to choose
// the good replica.
base::Result<void> elect_good_replicas(Context& context);

}  // namespace actions
