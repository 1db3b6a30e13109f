// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/plan.h"
#include "probe/message_ledger.h"

#include <optional>
#include <string>

namespace probe {

// Returns how the probe result violates the plan's limits, or nullopt if it does not.
//
// Lost messages count against max_lost, and so do unconfirmed messages if `final` is true. A final
// result with no confirmed message is always a violation. max_gap applies only to handover
// subscribers, because the gaps of plain subscribers depend on the client library.
std::optional<std::string> find_probe_violation(const ProbeResult& result,
                                                const plan::Probe& limits,
                                                bool final);

}  // namespace probe
