// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/status.h"
#include "web/page_state.h"

#include <array>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

// Describes the state of a run in plain language, for people unfamiliar with natsctl. No I/O.
namespace web {

using run::Status;

// The name of each Status in metrics and page data, in enumerator order. Users' Prometheus rules
// depend on these names.
inline constexpr std::array<std::string_view, 9> kStatusNames = {"running",
                                                                 "waiting",
                                                                 "held",
                                                                 "paused",
                                                                 "killed",
                                                                 "succeeded",
                                                                 "aborted",
                                                                 "rolled_back",
                                                                 "failed"};

struct Headline {
  Status status = Status::running;
  std::string title = {};                 // "The upgrade of prod to 2.10.27 failed at nats2"
  std::vector<std::string> details = {};  // whole sentences; none once the run has stopped
  std::string cause = {};                 // the raw error message; may span several lines
};

Status status_of(const PageState& page);
Headline headline_of(const PageState& page);

// Returns a phrase for what the server is doing during the step, such as "draining".
std::string activity_of(const output::StepResult& step);

// Returns how many servers the run has finished changing, and how many it will change in total.
std::pair<std::size_t, std::size_t> count_changed_members(const run::RunState& state);

}  // namespace web
