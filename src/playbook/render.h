// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "plan/plan.h"
#include "playbook/playbook.h"
#include "playbook/preview.h"

#include <limits>
#include <string>

// Formats the output of `natsctl upgrade --dry-run`. No I/O.
namespace playbook {

// Returns a text table of the steps with their gates, durations and expected client counts. If
// the table is wider than `width`, the client counts are omitted, and then the gates.
std::string to_text(const plan::Plan& plan,
                    const Preview& preview,
                    int width = std::numeric_limits<int>::max());

// Returns the steps as JSON, in the format used by the run journal, with their estimated durations
// and client counts.
base::Json to_json(const plan::Plan& plan, const Preview& preview);

}  // namespace playbook
