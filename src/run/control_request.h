// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "run/run_state.h"
#include "run/run_store.h"

#include <optional>
#include <string>
#include <string_view>

// Control requests: pause, abort, rollback and approve, from a terminal or the web page.
namespace run {

// Returns "pause", "abort", "rollback" or "approve".
std::string name_of(ControlRequest request);
std::optional<ControlRequest> parse_control_request(std::string_view name);

// Returns "never", "first-node" or "each-node".
std::string name_of(Approve approve);
std::optional<Approve> parse_approve(std::string_view name);

// Returns why the request is not applicable to a run in this state, with a hint; nothing if it is.
// `is_active`: a natsctl process is executing the run.
std::optional<std::string> rejection_reason(ControlRequest request,
                                            const RunState& state,
                                            bool is_active);

// Sends a request to the natsctl process that executes the run, which may be this one. The journal
// will name `by` as its sender. An approval answers only the question that is open now.
//
// Errors: ErrorCode::refused with a sentence for the user if no process executes the run, or if the
// request is not applicable. Thread-safe.
base::Result<void> send_request(const RunStore& store,
                                const std::string& run,
                                ControlRequest request,
                                const std::string& by);

}  // namespace run
