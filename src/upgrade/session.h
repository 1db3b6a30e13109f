// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "cluster/poller.h"
#include "platform/executor.h"
#include "playbook/playbook.h"
#include "playbook/preview.h"
#include "release/release_download.h"
#include "run/runner_context.h"
#include "upgrade/settings.h"

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace upgrade {

// Progress is printed to stderr.
release::DownloadOptions download_options();

// A plan with executors and a monitoring poller: the context of every command for a cluster.
struct Session {
  const Settings& settings;
  std::unique_ptr<base::Clock> clock;
  plan::Plan plan;
  std::map<std::string, std::unique_ptr<platform::Executor>>
      executors;                            // members and the temporary node
  std::unique_ptr<cluster::Poller> poller;  // polls all of them

  Session(const Settings& options, plan::Plan initial_plan);

  // Returns the current state of the cluster.
  plan::ClusterView view();

  // Determines what the plan leaves open about the release, and downloads it if necessary; see
  // release/complete_releases.h. Prints the errors and returns whether there were none.
  bool complete_releases();

  // Returns the names of the members in plan order, then the temporary node.
  std::vector<std::string> servers() const;

  enum class Needs { executors, monitoring };

  // Reads the plan. If it has errors, prints all of them and returns null; the exit code is then 2.
  // The same happens if the command needs the executors, and they lack ssh or kubectl.
  static std::unique_ptr<Session> open(const Settings& settings,
                                       const std::string& plan_file,
                                       Needs needs = Needs::executors);
};

// Returns whether this host has ssh and kubectl, as far as the plan needs them. Prints the error.
bool has_required_programs(const plan::Plan& plan);

// Loads the playbook `name_override`, or by default the one that the plan names. Prints all errors.
std::optional<playbook::Playbook> load_playbook(const plan::Plan& plan,
                                                const std::string& name_override);

}  // namespace upgrade
