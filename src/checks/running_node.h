// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "checks/check.h"
#include "config/config_files.h"
#include "config/server_config.h"

#include <functional>

namespace checks {

// A node whose server answers, whose host can be reached, and whose config can be read.
struct RunningNode {
  const Input& input;
  const plan::Node& node;
  const cluster::Sample& sample;
  const nats::Varz& varz;
  const config::ServerConfig& config;  // the one that it loads next
  const platform::Facts& host;
  platform::Executor& executor;

  // Returns what the server has not loaded yet. It costs commands on the host.
  std::optional<config::PendingEdit> pending_edit() const {
    return config::find_pending_edit({node, varz, executor, &host}, config);
  }
};

// Calls `check` for each such node of the input, for several hosts at a time. Returns the findings
// in the order of the nodes. Other checks report why a node is left out.
findings::Findings check_running_nodes(
    const Input& input, const std::function<findings::Findings(const RunningNode&)>& check);

}  // namespace checks
