// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/status.h"
#include "web/page_state.h"

#include <array>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

// The state of a run in words, for readers who do not know natsctl. Pure.
namespace web {

using run::Status;

// Indexed by Status. Prometheus rules depend on these names.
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
  std::vector<std::string> details = {};  // whole sentences
  std::string cause = {};                 // of a failure, in natsctl's own words; may have lines
};

Status status_of(const PageState& page);
Headline headline_of(const PageState& page);

// Returns what the step does to its server: "moving its clients away".
std::string activity_of(const output::StepResult& step);

// Returns the number of members whose change is complete, and that of all members with steps.
std::pair<std::size_t, std::size_t> count_changed_members(const run::RunState& state);

}  // namespace web
