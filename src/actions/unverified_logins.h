// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/preflight.h"

#include <optional>
#include <string>

// Servers do not list their users, so the plan has those that `discover` found in their configs.
namespace actions {

// Returns the users of the members. Nothing if they are unknown or differ, or if a config was modified
// after its server loaded it. Reads the configs on the hosts.
std::optional<plan::LoadedUsers> find_loaded_users(const plan::Plan& plan,
                                                   monitor::Poller& poller,
                                                   Executors& executors);

// A reload disconnects the clients whose login it invalidates, so that the run notices them. Returns
// the logins that a reload of this config by the server of `varz` could invalidate unnoticed, as text
// without secrets; empty if there are none. Sends requests to the members.
//
// Each loaded user must remain in its account, and a connected client or a login of the plan must use
// its password.
std::string find_unverified_logins(const plan::Plan& plan,
                                   const nats::Varz& varz,
                                   const nats::ConfigValue& config,
                                   const monitor::Poller& poller);

}  // namespace actions
