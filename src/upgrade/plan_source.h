// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/problem.h"
#include "discover/server_discovery.h"
#include "plan/plan.h"
#include "platform/discovery.h"
#include "playbook/maintenance.h"
#include "playbook/reload.h"
#include "playbook/repair.h"
#include "playbook/replacement.h"
#include "upgrade/settings.h"

#include <map>
#include <optional>
#include <string>
#include <vector>

// Every command for a cluster works on a plan. The operator names a plan file, or says where the
// servers are. In that case natsctl discovers the plan, as `natsctl discover` would.
namespace upgrade {

// The arguments that these commands share. Empty strings stand for options that were not given.
struct PlanSource {
  std::vector<std::string> locations = {};  // one plan file, or URLs of servers
  platform::Search search = {};

  // These take the place of the plan's release.
  std::string to = {};  // "2.14.7", "2.14" or "latest"
  std::string binary = {};
  std::string image = {};
  std::vector<std::string> via = {};  // like `to`, or "none"

  std::string save = {};      // a new file for the plan
  std::string playbook = {};  // a built-in playbook or a file; empty: that of the plan

  playbook::RepairOptions repair = {};     // its peers are no members
  playbook::Replacement replacement = {};  // the server that leaves is excluded
  playbook::MaintenanceOptions maintenance = {};
  playbook::FileSource files = {};     // of a reload
  std::vector<std::string> only = {};  // see Plan::only
  bool only_outdated = false;          // see platform::Facts::is_outdated

  // These are no arguments.
  discover::Purpose purpose = discover::Purpose::change;
  std::vector<std::string> backed_up = {};  // the nodes whose files a rollback restores
  std::optional<plan::Plan> of_run =
      {};  // the plan of the run to undo, instead of all of the above that find one

  bool is_file() const;

  bool names_release() const { return !to.empty() || !binary.empty() || !image.empty(); }
};

struct LoadedPlan {
  std::optional<plan::Plan> plan = {};  // absent after an error, which has been printed
  int exit_code = run::kSuccess;
  std::map<std::string, std::string> comments = {};  // of a discovered plan, for write_plan()
  std::vector<std::string> down = {};  // members that discovery found down; a draft may lack them
};

// Whether the files that a plan names must exist on this host.
enum class NamedFiles { checked, unchecked };

// Reads or discovers a valid plan, and saves it if the source says so. A discovered plan that is not
// saved has a path in the state directory, at which execute_run() writes it. Without a release, it
// restarts the running one.
LoadedPlan load_plan(const Settings& settings,
                     const PlanSource& source,
                     NamedFiles files = NamedFiles::checked);

// Discovers a plan for the path `file`, which the operator may have to complete. Writes nothing.
LoadedPlan discover_plan(const Settings& settings,
                         const PlanSource& source,
                         const plan::fs::path& file);

// Writes the plan to its path, unless that file exists. Prints errors and returns the exit code.
int save_plan(const LoadedPlan& loaded);

void print_problems(const base::Problems& problems);

}  // namespace upgrade
