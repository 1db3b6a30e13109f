// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "monitor/step_ledger.h"
#include "plan/cluster_view.h"
#include "playbook/forecast.h"
#include "report/run_result.h"
#include "report/table.h"

#include <vector>

// The measurements of a rehearsal. Pure.
namespace rehearsal {

// Lists each step in which a type of clients lost messages or waited noticeably, and then the total
// of each type.
report::Table traffic_table(const std::vector<monitor::StepTraffic>& traffic);

// Compares a completed run with the forecasts for its sandbox and for the real cluster: the
// duration of each drain, of each node and of the run, and the clients of each node at the end.
report::Table forecast_table(const playbook::Forecast& sandbox,
                             const report::RunResult& measured,
                             const plan::ClusterView& at_end,
                             const playbook::Forecast& production);

}  // namespace rehearsal
