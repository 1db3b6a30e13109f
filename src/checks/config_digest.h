// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"
#include "checks/preflight.h"
#include "nats/monitoring.h"
#include "platform/executor.h"

#include <string>

namespace checks {

// "nats-server: configuration file a.conf is valid (sha256:82ba…)" -> "sha256:82ba…"; empty for a
// release before 2.11 or any other output. Pure.
std::string digest_in(const std::string& output);

// Returns how the config of a running server differs from the plan's config file. Compares the
// digest that the server reports (2.11+) with the one that its binary prints with -t. Empty if they
// are equal or one is unavailable, or if the config has variables or includes, which the server may
// resolve differently than natsctl.
std::string config_mismatch(platform::Executor& executor,
                            const plan::Node& node,
                            const nats::Varz& varz);

// Returns whether the files of the config are known to be as the server has loaded them.
bool is_config_unmodified(platform::Executor& executor,
                          const plan::Node& node,
                          const nats::Varz& varz,
                          const nats::ConfigValue& config);

// Reports the files of the config, with includes, that have changed since the server loaded them: by
// digest, or else by their times. That is an error, and so is an unknown time, if there are unverified
// changes; see find_unverified_changes(), also for `poller`.
std::vector<Finding> check_modified_files(const plan::Plan& plan,
                                          const plan::Node& node,
                                          platform::Executor& executor,
                                          const nats::Varz& varz,
                                          const nats::ConfigValue& config,
                                          const cluster::Poller* poller);

// Returns whether the server has loaded its config, by a start or a reload, since the baseline was
// taken. Compares only times of the server's own clock.
bool has_loaded_since(const cluster::NodeBaseline& before, const nats::Varz& varz);

// Returns whether the node's server has loaded the current config file: by digest if both are
// available, or else because it has loaded the file since the baseline. False if it is not running.
bool has_loaded_config(actions::Context& context, const plan::Node& node);

}  // namespace checks
