// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "cluster/io/poller.h"
#include "platform/executor.h"
#include "upgrade/settings.h"

#include <functional>
#include <map>
#include <stop_token>
#include <string>

// `natsctl up` and `natsctl down`: run the plan's servers as processes on this host.
namespace rehearsal {

// The input of up() and down(). Referenced objects must outlive the call.
struct LocalCluster {
  const plan::Plan& plan;
  platform::Executors& executors;
  cluster::Poller& poller;  // polls every member
  base::Clock& clock;
  std::stop_token stop;
  std::function<void(const std::string& sentence)> report_progress;
  // Releases that up() starts instead of the plan's, by node.
  std::map<std::string, plan::Release> releases = {};
};

// Starts every member that is not running, with the plan's release, and returns when they form one
// cluster. Running members are not changed, except that a member is restarted if it does not
// get its routes, or does not join JetStream's meta group. If a member fails to start, the error contains its last output; the
// others keep running.
base::Result<void> up(LocalCluster& cluster);

// Stops all members and the temporary node, and removes natsctl's files for them.
base::Result<void> down(LocalCluster& cluster);

// The two commands: they read the plan, call up() or down() under the state lock, print the progress,
// and return the exit code.
int start_local_cluster(const upgrade::Settings& settings, const std::string& plan_file);
int stop_local_cluster(const upgrade::Settings& settings, const std::string& plan_file);

}  // namespace rehearsal
