// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "output/run_result.h"
#include "output/table.h"
#include "plan/cluster_view.h"
#include "playbook/forecast.h"
#include "probe/step_ledger.h"

#include <vector>

// The measurements of a rehearsal. Pure.
namespace rehearsal {

// Lists each step in which a type of clients lost messages or waited noticeably, and then the total
// of each type.
output::Table traffic_table(const std::vector<probe::StepTraffic>& traffic);

// Compares a completed run with the forecasts for its sandbox and for the real cluster: the
// duration of each drain, of each node and of the run, and the clients of each node at the end.
output::Table forecast_table(const playbook::Forecast& sandbox,
                             const output::RunResult& measured,
                             const plan::ClusterView& at_end,
                             const playbook::Forecast& production);

}  // namespace rehearsal
