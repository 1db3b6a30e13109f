// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "plan/plan.h"
#include "playbook/playbook.h"
#include "playbook/preview.h"

#include <limits>
#include <string>
#include <vector>

// Formats the output of `natsctl upgrade --dry-run`. No I/O.
namespace playbook {

// Returns a text table of the steps with their gates and durations. Omits the gates if the table
// would be wider than `width`.
std::string to_text(const plan::Plan& plan,
                    const Preview& preview,
                    int width = std::numeric_limits<int>::max());

// Returns the steps as JSON, in the format used by the run journal, with their estimated durations.
base::Json to_json(const plan::Plan& plan, const Preview& preview);

// Formats rows of cells as lines with left-aligned columns.
std::string to_columns(const std::vector<std::vector<std::string>>& rows);

// Formats a duration rounded to seconds, or to milliseconds if it is less than one second.
std::string format_estimate(base::nanoseconds duration);

}  // namespace playbook
