// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "cluster/io/poller.h"
#include "commands/plan_source.h"
#include "commands/settings.h"
#include "commands/target.h"
#include "platform/executor.h"
#include "playbook/playbook.h"
#include "playbook/preview.h"
#include "release/complete_releases.h"
#include "run/runner_context.h"

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace commands {

// Returns download options that print progress to stderr.
release::DownloadOptions download_options();

// Holds what a command needs to work with a cluster: the plan, an executor that controls each
// server, and a poller for the monitoring endpoints.
class Session {
  std::shared_ptr<Target> target_;  // outlives the executors and the poller
  std::shared_ptr<platform::Executors> shared_executors_ = std::make_shared<platform::Executors>();

 public:
  const Settings& settings;
  base::Clock* clock;
  plan::Plan plan;
  platform::Executors& executors = *shared_executors_;  // members and the temporary node
  std::shared_ptr<cluster::Poller> poller;              // polls all nodes
  PlanSource source;                    // command-line options; empty for an existing run
  bool has_plan_file = true;            // false for options or a pipe
  bool has_target = true;               // see LoadedPlan
  bool is_discovered = false;           // the nodes do not come from a file
  bool is_for_runbook = false;          // an operator performs the steps, at an unknown pace
  std::vector<std::string> found_down;  // servers that were down during discovery
  std::vector<discover::MissingServer> missing;  // see LoadedPlan
  bool has_absent_server = false;                // see LoadedPlan
  Origins origins;
  std::vector<plan::Node> departed;  // see LoadedPlan
  std::set<std::string> recovered;   // servers that the command has restarted in runs of their own

  Session(const Settings& options, plan::Plan initial_plan, std::shared_ptr<Target> target = {});

  // Returns null if the session only monitors its cluster, or has started that cluster itself.
  Target* target() const { return target_.get(); }

  StoredTarget stored_target() const { return target_ ? target_->stored() : StoredTarget(); }

  // Returns a copy of this session that uses `variant` as its plan, for example to target an
  // intermediate version. Both sessions share the same connections.
  Session with(plan::Plan variant) const;

  // Returns the current state of the cluster.
  plan::ClusterView view();

  // Determines the binary or image for each node if the plan does not specify one, downloading the
  // release if necessary (release/complete_releases.h). Prints any errors, and returns true on
  // success.
  bool complete_releases(release::ReleaseFor who = release::ReleaseFor::all);

  // Prints the missing servers. For commands that have no preflight checks to report them.
  void mention_missing() const;

  // Returns the names of the members in plan order, then the temporary node.
  std::vector<std::string> servers() const;
};

struct OpenedSession {
  std::unique_ptr<Session> session = {};  // null after an error, which has been printed
  int exit_code = run::kSuccess;
};

// The kind of cluster access that a command needs: control over the servers (`executors`), which
// may require ssh or kubectl on this host, or only `monitoring`.
enum class Needs { executors, monitoring };

// Loads the plan and connects to its cluster. With Needs::executors, the plan always has a version:
// that of the running servers, unless the command changes it.
OpenedSession open_session(const Settings& settings,
                           const PlanSource& source,
                           Needs needs = Needs::executors);

// Returns whether ssh and kubectl are installed, if the plan needs them. Prints an error if not.
bool has_required_tools(const plan::Plan& plan);

// Loads the plan's playbook. On failure, prints the errors and returns nullopt.
std::optional<playbook::Playbook> load_playbook(const plan::Plan& plan);
// Loads the session's playbook, and applies the command-line options to it.
std::optional<playbook::Playbook> load_playbook(const Session& session);

}  // namespace commands
