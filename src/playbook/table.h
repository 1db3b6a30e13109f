// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/plan.h"
#include "playbook/preview.h"

#include <string>
#include <vector>

// Formatting helpers shared by the dry-run output and the runbook.
namespace playbook {

using Cells = std::vector<std::string>;

// Formats rows as aligned columns, separated by two spaces, without trailing spaces. The first row
// is the header.
std::string to_columns(const std::vector<Cells>& rows);

// Returns a one-line summary, such as "demo to 2.10.29: 12 steps, about 1m40s".
std::string headline(const plan::Plan& plan, const Preview& preview);

// Returns one row per step: its ID, gate, duration and the resulting client count on each server.
std::vector<Cells> step_table(const plan::Plan& plan, const Preview& preview);

// Summarizes the forecast: the final client count per server and the number of reconnects. If the
// temporary node is optional, the summary shows the outcome both with and without that node.
std::vector<std::string> forecast_summary(const plan::Plan& plan, const Preview& preview);

// Formats a duration rounded to seconds, or to milliseconds if it is less than one second.
std::string format_estimate(base::nanoseconds duration);

}  // namespace playbook
