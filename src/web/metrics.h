// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "web/page_state.h"

#include <string>

namespace web {

// Returns the state of a run in the Prometheus text format. docs/reference/runs.md lists the metrics.
// Source: https://prometheus.io/docs/instrumenting/exposition_formats/
std::string metrics_text(const PageState& page);

}  // namespace web
