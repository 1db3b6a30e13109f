// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "output/terminal.h"
#include "run/event.h"

#include <optional>
#include <string>

namespace output {

// Formats an event as one line of text; returns nullopt for events that are not displayed.
//
//   07:15:31  A/move-clients              started
//   07:15:32  A/move-clients              waiting: 3 clients are connected
//   07:15:40  A/move-clients              succeeded
std::optional<std::string> format_event(const run::Event& event, const Terminal& terminal);

// Returns green for success, yellow for a pause, and red for a failure.
Color color_of(run::Reason reason);

// Returns the UTC time of day: "07:15:31".
std::string time_of_day(base::WallTime time);

}  // namespace output
