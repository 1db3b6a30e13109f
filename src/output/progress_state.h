// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "output/cluster_table.h"
#include "output/terminal.h"
#include "run/run_state.h"

#include <map>
#include <set>
#include <string>
#include <vector>

namespace output {

// State of the live view: a fold over the events.
struct ProgressState {
  run::RunState state;
  cluster::ServerStatuses statuses;  // of the latest sample
  std::vector<std::string> servers;  // the nodes in the plan's order, the temporary node last
  std::string temp_node;
  std::map<std::string, base::nanoseconds> forecast;  // by step; corrected as the run goes on
  std::set<std::string> measured;              // the kinds of steps by which it was corrected
  std::vector<run::GateCondition> conditions;  // of the current gate
  std::string wait_text;                       // text for the user
  base::WallTime step_started;
  bool is_step_skipped = false;                           // its effect was already present
  std::map<std::string, base::nanoseconds> time_by_node;  // of its finished steps

  void apply(const run::Event& event);
};

// Returns how long the remaining steps take, according to the forecast.
base::nanoseconds remaining_time(const ProgressState& progress, base::WallTime now);

// Describes the server about which the run asks for an approval, by the latest sample: "n2 runs
// 2.15.1 and is healthy. It has 4 clients and leads 2 streams or consumers." Empty if there is no
// question or no sample.
std::string describe_server_to_approve(const ProgressState& progress);

// Renders about ten lines: progress of the run, the current step and what it waits for,
// elapsed and forecast time, and a table of the servers. Pure.
std::vector<std::string> render(const ProgressState& progress,
                                base::WallTime now,
                                const Terminal& terminal);

}  // namespace output
