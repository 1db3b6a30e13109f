// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "cluster/io/poller.h"
#include "platform/executor.h"
#include "playbook/playbook.h"
#include "playbook/preview.h"
#include "release/release_download.h"
#include "run/runner_context.h"
#include "upgrade/plan_source.h"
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
class Session {
  std::shared_ptr<platform::Executors> shared_executors_ = std::make_shared<platform::Executors>();

 public:
  const Settings& settings;
  base::Clock* clock;
  plan::Plan plan;
  platform::Executors& executors = *shared_executors_;  // members and the temporary node
  std::shared_ptr<cluster::Poller> poller;              // polls all of them
  PlanSource source;                    // the options of the command; empty for an existing run
  bool has_plan_file = true;            // false: the plan was discovered, and is not saved
  std::vector<std::string> found_down;  // as LoadedPlan::down

  Session(const Settings& options, plan::Plan initial_plan);

  // Returns a session for a variant of the plan, such as that of one hop. Both use the same connections.
  Session with(plan::Plan variant) const;

  // Returns the current state of the cluster.
  plan::ClusterView view();

  // Determines what the plan leaves open about the release, and downloads it if necessary; see
  // release/complete_releases.h. Prints the errors and returns whether there were none.
  bool complete_releases();

  // Returns the names of the members in plan order, then the temporary node.
  std::vector<std::string> servers() const;
};

struct OpenedSession {
  std::unique_ptr<Session> session = {};  // null after an error, which has been printed
  int exit_code = run::kSuccess;
};

// What a command uses. Executors may need ssh or kubectl on this host.
enum class Needs { executors, monitoring };

OpenedSession open_session(const Settings& settings,
                           const PlanSource& source,
                           Needs needs = Needs::executors);

// Returns whether this host has ssh and kubectl, as far as the plan needs them. Prints the error.
bool has_required_programs(const plan::Plan& plan);

// Loads the playbook that the plan names. Prints all errors.
std::optional<playbook::Playbook> load_playbook(const plan::Plan& plan);
// Also adds what the options of the command ask for.
std::optional<playbook::Playbook> load_playbook(const Session& session);

}  // namespace upgrade
