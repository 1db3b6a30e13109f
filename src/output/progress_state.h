// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "output/cluster_table.h"
#include "output/terminal.h"
#include "run/run_state.h"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace output {

// The state of the live view, derived by replaying the run's events.
struct ProgressState {
  run::RunState state;
  cluster::ServerStatuses statuses;  // from the latest sample
  std::vector<std::string> servers;  // the nodes in the plan's order, the temporary node last
  std::string temp_node;
  std::map<std::string, base::nanoseconds> forecast;  // by step ID; refined during the run
  std::set<std::string> measured;                     // step kinds that have refined the forecast
  std::vector<run::GateCondition> conditions;         // results of the current health gate
  std::string wait_text;                              // what the current step is waiting for
  base::WallTime step_started;
  bool is_step_skipped = false;                           // the step was already applied
  std::map<std::string, base::nanoseconds> time_by_node;  // time spent in its steps, in all hops
  std::optional<std::string> node_at_work;                // of the step that is being executed

  void apply(const run::Event& event);
};

// Estimates how long the remaining steps will take.
base::nanoseconds remaining_time(const ProgressState& progress, base::WallTime now);

// Describes the server that is awaiting approval, based on the latest sample: "n2 is running 2.15.1
// and is healthy. It has 4 clients and leads 2 streams or consumers." Returns an empty string if no
// approval is pending or there is no sample.
std::string describe_server_to_approve(const ProgressState& progress);

// Renders the live view in about ten lines: overall progress, the current step and what it is
// waiting for, elapsed and remaining time, and the server table. No I/O.
std::vector<std::string> render(const ProgressState& progress,
                                base::WallTime now,
                                const Terminal& terminal);

}  // namespace output
