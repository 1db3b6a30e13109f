// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "plan/plan.h"
#include "playbook/playbook.h"
#include "playbook/preview.h"

#include <string>

// Output formats of the preview: `natsctl upgrade --dry-run`. Pure.
namespace playbook {

// For a terminal: the steps with gates, durations and expected clients.
std::string to_text(const plan::Plan& plan, const Preview& preview);

// The steps in their journal format, and the forecast.
base::Json to_json(const plan::Plan& plan, const Preview& preview);

}  // namespace playbook
