// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "cluster/io/poller.h"
#include "commands/settings.h"
#include "platform/executor.h"

#include <functional>
#include <map>
#include <stop_token>
#include <string>

// Implements `natsctl up` and `natsctl down`, which start and stop the plan's servers as processes
// on this host.
namespace rehearsal {

// A cluster of local processes for up() to start or down() to stop. The referenced objects must
// outlive those calls.
struct LocalCluster {
  const plan::Plan& plan;
  platform::Executors& executors;
  cluster::Poller& poller;  // polls every member
  base::Clock& clock;
  std::stop_token stop;
  std::function<void(const std::string& sentence)> report_progress;
  // Per-node overrides for the release that up() starts.
  std::map<std::string, plan::Release> releases = {};
};

// Starts every stopped node with the plan's release and waits until the servers form a cluster. A
// running server is only restarted if it fails to establish its routes or to join the JetStream
// meta group. If a server fails to start, the error includes its last output, and the other servers
// keep running.
base::Result<void> up(LocalCluster& cluster);

// Stops all members and the temporary node, and removes natsctl's files for them.
base::Result<void> down(LocalCluster& cluster);

// Entry points for `natsctl up` and `natsctl down`. They read the plan, call up() or down() under
// the state lock, print progress, and return the exit code.
int start_local_cluster(const commands::Settings& settings, const std::string& plan_file);
int stop_local_cluster(const commands::Settings& settings, const std::string& plan_file);

}  // namespace rehearsal
