// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"

namespace actions {

// Moves a share of each application to the step's server, which its restart has left without clients.
// An approval or a soak would otherwise judge an idle server (invariant I33).
//
// The share is the application's connections divided by the number of servers, at least one and at most
// five. Clients choose their next server themselves, so this takes several rounds. Notes name the
// applications that have arrived, and say why the others have not. Fails only if the run is canceled,
// or if moved clients do not reconnect as wait_for_reconnects() requires.
base::Result<void> move_clients_to_canary(Context& context);

}  // namespace actions
