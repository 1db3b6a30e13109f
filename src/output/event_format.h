// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "output/terminal.h"
#include "run/event.h"

#include <optional>
#include <string>

namespace output {

// Formats an event as one line of text; returns nothing for events that are not shown. Pure.
//
//   07:15:31  A/lame-duck
//   07:15:32  A/lame-duck     waits: waiting for A to end: 3 clients
//   07:15:40  A/lame-duck     done
std::optional<std::string> format_event(const run::Event& event, const Terminal& terminal);

// Returns the UTC time of day: "07:15:31".
std::string time_of_day(base::WallTime time);

}  // namespace output
