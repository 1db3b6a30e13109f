// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/plan.h"
#include "platform/host/systemd_unit.h"
#include "platform/server_context.h"

#include <functional>

// Decides what DIR/context contains if natsctl does not supply the server's environment. The file
// then has the server's user, directory and limits, and only the values that natsctl cannot get
// elsewhere to check the config while the server is down. No I/O.
namespace platform {

// Parses the server's config, and thereby looks up the variables that it references.
using ConfigReader = std::function<void(const nats::Environment&)>;

// Returns whether `context` was reduced, so that no server can be started with it (invariant I10).
bool is_reduced(const ServerContext& context);

// Removes all variables and the secrets in the arguments.
ServerContext without_secrets(ServerContext context);

// Returns the context to store for a server that a unit or a supervisor starts. It keeps the common
// variables, those that the config references, and the secret arguments that the plan refers to, unless
// `unit` sets them. Pass an empty unit if there is none.
ServerContext reduced_context(const ServerContext& context,
                              const plan::Node& node,
                              const SystemdUnit& unit,
                              const ConfigReader& read_config);

// Adds the variables and arguments that `unit` sets to a reduced context.
ServerContext with_values_of_unit(ServerContext stored, const SystemdUnit& unit);

}  // namespace platform
