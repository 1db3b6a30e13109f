// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "checks/preflight.h"

#include <optional>
#include <set>
#include <string>

// Servers show neither their users nor all their settings (hidden_settings.h). So `discover` records
// them in the plan, and `check` compares an edited config with that record.
namespace checks {

// Reads the members' configs on their hosts. Returns nothing if one may have been modified after its
// server loaded it, or if there is nothing to record.
std::optional<plan::LoadedConfig> record_loaded_config(const plan::Plan& plan,
                                                       cluster::Poller& poller,
                                                       Executors& executors);

struct UnverifiedChanges {
  std::set<std::string> names;  // with which a plan accepts them
  std::string reason;           // without secrets; may be empty
};

// Returns what an edited config may change for the server of `varz`, unnoticed and not accepted by the
// plan. Without a current record, that is all of its users and hidden settings.
//
// `poller` is given for a playbook that reloads. A reload disconnects the clients whose password it
// changes, which fails the run; so passwords that connected clients or the plan use are verified.
UnverifiedChanges find_unverified_changes(const plan::Plan& plan,
                                          const nats::Varz& varz,
                                          const nats::ConfigValue& config,
                                          const cluster::Poller* poller);

}  // namespace checks
