// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "commands/execute_run.h"
#include "commands/review.h"

#include <optional>
#include <string>

// The maintenance window that --deadline ends. A deadline is a text: either a duration, which starts
// with the run, or an RFC 3339 time. Empty means none.
namespace commands {

// Reads the value of --deadline: "30m", "02:00" or "2027-01-06T02:00:00+01:00". A time of day is the
// next one in the local time zone. Fails if it has only just passed, because a command that starts late
// would otherwise get a whole day.
base::Result<std::string> read_deadline(const std::string& text);

// Returns the time that a run has if it starts now, which is never negative.
std::optional<base::nanoseconds> time_left_until(const std::string& deadline);

// Returns the row of the overview that says how many servers fit, and the same as JSON. They are empty
// and null without a deadline.
std::string overview_of_window(const Review& review,
                               const std::string& deadline,
                               const output::Terminal& terminal);
base::Json window_json(const Review& review, const std::string& deadline);

// Returns the risks of the pauses that the options or --only plan for: one on an intermediate version,
// and one during which streams keep their extra replicas.
findings::Findings check_pauses(const Review& review, const RunOptions& options);

}  // namespace commands
