// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nats/config_value.h"
#include "plan/plan.h"

namespace plan {

// Reads a duration from a server config, either "30s" or a number of seconds. Returns `fallback`
// if the key is missing.
base::nanoseconds duration_in(const nats::ConfigValue& config,
                              std::string_view key,
                              base::nanoseconds fallback);

// Returns the lame duck settings of a server config: lame_duck_duration and lame_duck_grace_period,
// as "30s" or as a number of seconds. Missing keys are taken from `fallback`; Policy::Drain
// defaults to the server's own defaults.
// Source: nats-server server/const.go, DEFAULT_LAME_DUCK_DURATION and _GRACE_PERIOD
Policy::Drain lame_duck_settings(const nats::ConfigValue& config,
                                 const Policy::Drain& fallback = {});

}  // namespace plan
