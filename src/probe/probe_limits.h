// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/plan.h"
#include "probe/message_ledger.h"

#include <optional>
#include <string>

namespace probe {

// Describes how the probe result violates the plan's limits, or returns nullopt if it does not.
//
// Lost messages count against max_lost, and so do unconfirmed messages if `final` is true. A final
// result with no confirmed messages is always a violation. max_gap applies only to subscribers that
// listen on two servers at once, because with a single connection the delivery gap depends on how
// fast the client library reconnects.
std::optional<std::string> find_probe_violation(const ProbeResult& result,
                                                const plan::Probe& limits,
                                                bool final);

}  // namespace probe
