// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "run/run_state.h"
#include "run/run_store.h"

#include <optional>
#include <string>
#include <string_view>

// Validates and delivers the requests that an operator sends to a run from a terminal or the web
// page: pause, abort, rollback and approve.
namespace run {

// Returns the name of the request: "pause", "abort", "rollback" or "approve".
std::string name_of(ControlRequest request);
std::optional<ControlRequest> parse_control_request(std::string_view name);

// Returns the value as spelled for --approve: "never", "first-node" or "each-node".
std::string name_of(Approve approve);
std::optional<Approve> parse_approve(std::string_view name);

// Returns a user-facing explanation of why a run in this state cannot accept the request, or
// nullopt if it can. `is_active` is true if a natsctl process is executing the run.
std::optional<std::string> rejection_reason(ControlRequest request,
                                            const RunState& state,
                                            bool is_active);

// Sends a request to the natsctl process that is executing the run, which may be the current
// process. The journal records `by` as the sender. An approval applies only to the pending approval
// request. `question` is the Question::seq that the sender was shown, if that is known.
//
// Fails with ErrorCode::refused and a user-facing message if no process is executing the run or the
// request does not apply. Thread-safe.
base::Result<void> send_request(const RunStore& store,
                                const std::string& run,
                                ControlRequest request,
                                const std::string& by,
                                std::optional<std::uint64_t> question = {});

}  // namespace run
