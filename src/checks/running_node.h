// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "checks/check.h"
#include "config/config_files.h"
#include "config/server_config.h"

#include <functional>

namespace checks {

// A node with a responsive server, a reachable host and a readable config.
struct RunningNode {
  const Input& input;
  const plan::Node& node;
  const cluster::Sample& sample;
  const nats::Varz& varz;
  const config::ServerConfig& config;  // the config the server will load next
  const platform::Facts& host;
  platform::Executor& executor;

  // Returns the config edit that the server has not loaded yet, if any. Runs commands on the host.
  std::optional<config::PendingEdit> pending_edit() const {
    return config::find_pending_edit({node, varz, executor, &host}, config);
  }
};

// Calls `check` concurrently for each node in `input` that has a responsive server, a reachable
// host and a readable config. Returns the findings in node order. Other checks report the nodes
// that are skipped here.
findings::Findings check_running_nodes(
    const Input& input, const std::function<findings::Findings(const RunningNode&)>& check);

}  // namespace checks
