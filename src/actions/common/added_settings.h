// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"
#include "config/server_config.h"

#include <string>
#include <vector>

// Verifies on a running server that what a config has added is in effect (config/inactive_settings.h).
// If `next` does not know the config that it replaced, all of it counts as added.
namespace actions {

// A server that does not answer yields a note, and no setting (invariant I34). Fails only if canceled.
base::Result<std::vector<std::string>> find_inactive_additions(const Context& context,
                                                               const plan::Node& node,
                                                               const config::ServerConfig& next);

// Fails with evidence against the change if there are any.
StepResult verify_additions(const Context& context,
                            const plan::Node& node,
                            const config::ServerConfig& next);

}  // namespace actions
