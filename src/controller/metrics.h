// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "controller/workload.h"

#include <map>
#include <string>
#include <vector>

namespace controller {

// What one controller replica knows after a pass.
struct View {
  std::vector<Workload> workloads = {};        // of the last pass that could read them
  std::map<std::string, int> unprepared = {};  // see Reconciler::unprepared()
  bool is_leader = false;
  int failed_passes = 0;
  base::WallTime last_success = base::wall_now();
  base::Time time = base::current_clock().now();  // at which `workloads` were read
  bool is_webhook_unreachable = false;            // see WebhookWatch
};

// Returns the metrics in the Prometheus text format. No I/O.
std::string to_metrics(const View& view);

}  // namespace controller
