// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "monitor/poller.h"
#include "nats/config_value.h"
#include "plan/plan.h"

#include <string>

namespace actions {

// A reload disconnects the clients whose login it invalidates, so that the run notices them. Returns
// the logins that a reload of this config could invalidate unnoticed, as text without secrets; empty
// if there are none. Sends requests to the members.
//
// A password is verified by a connected client or by a login of the plan. Users of accounts that the
// server does not have yet have no clients. Monitoring does not list users, so a removed one is found
// only if it has connected since the server's start.
std::string find_unverified_logins(const plan::Plan& plan,
                                   const std::string& node,
                                   const nats::ConfigValue& config,
                                   const monitor::Poller& poller);

}  // namespace actions
