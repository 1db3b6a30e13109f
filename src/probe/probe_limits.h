// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/plan.h"
#include "probe/message_ledger.h"

#include <optional>
#include <string>

namespace probe {

// Returns why the probe's traffic violates the plan's limits; nothing if it does not. Pure.
//
// Lost messages and, at the end, unconfirmed ones count against the plan's max_lost. Traffic
// without any confirmation is a violation regardless of the limits. max_gap applies to the handover
// subscribers only: the gaps of plain ones depend on the library.
std::optional<std::string> find_probe_violation(const ProbeResult& result,
                                                const plan::Probe& limits,
                                                bool final);

}  // namespace probe
