// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/problem.h"
#include "commands/settings.h"
#include "discover/server_discovery.h"
#include "findings/finding.h"
#include "plan/plan.h"
#include "plan/plan_reader.h"
#include "platform/discovery.h"
#include "playbook/maintenance.h"
#include "playbook/reload.h"
#include "playbook/repair.h"
#include "playbook/replacement.h"
#include "run/history_entry.h"

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

// Loads the plan that every cluster command works on. The operator passes either a plan file or the
// location of the servers, in which case natsctl discovers the plan as `natsctl discover` would.
// A short plan file has the location instead of the nodes, and its other keys apply to the
// discovered plan.
namespace commands {

class Target;

// The arguments shared by all cluster commands. An empty string means that the option was not
// given.
struct PlanSource {
  std::vector<std::string> locations = {};  // one plan file, or server URLs
  platform::Search search = {};

  // These options override the plan's release.
  std::string to = {};  // "2.14.7", "2.14" or "latest"
  std::string binary = {};
  std::string image = {};
  std::vector<std::string> via = {};  // intermediate versions, formatted like `to`, or "none"

  std::string playbook = {};         // built-in playbook or file; overrides the plan's playbook
  bool has_playbook_option = false;  // `playbook` comes from --playbook, not from the command

  // Overrides policy.jetstream.keep_online: stream patterns, "all" or "none".
  std::vector<std::string> keep_online = {};

  playbook::RepairOptions repair = {};     // options of `natsctl repair`
  playbook::Replacement replacement = {};  // the server to remove, and its replacement
  playbook::MaintenanceOptions maintenance = {};
  playbook::FileSource files = {};     // config files for a reload
  std::vector<std::string> only = {};  // restart only these servers; empty means all
  bool only_outdated = false;          // restart only Pods with an outdated template

  // The following fields are set internally, not from the command line.
  discover::Purpose purpose = discover::Purpose::change;
  bool needs_every_member = true;  // otherwise, a discovered plan leaves out those that are down
  std::optional<run::HistoryEntry> undoes = {};  // the change that a rollback undoes
  std::optional<plan::Plan> of_run = {};         // plan of the run to undo; bypasses plan loading
  std::shared_ptr<Target> target = {};           // of that run
  std::optional<plan::Plan> recorded = {};       // replaces the discovery of a short plan
  bool needs_release = false;                    // a missing target version is an error

  bool is_file() const;  // also true for a pipe
  bool is_pipe() const;

  bool names_release() const { return !to.empty() || !binary.empty() || !image.empty(); }
};

// For each key whose names must match the cluster, the option or the position in the plan file that
// has set it: "--keep-online", "plan.yaml:7:1: excluded_servers".
using Origins = std::map<std::string, std::string>;
inline constexpr const char* kKeepOnlineKey = "policy.jetstream.keep_online";
inline constexpr const char* kVerifyContentKey = "policy.jetstream.verify_content";
inline constexpr const char* kExclusionsKey = "excluded_servers";

struct LoadedPlan {
  std::optional<plan::Plan> plan = {};  // absent after an error, which has been printed
  int exit_code = run::kSuccess;
  std::map<std::string, std::string> comments = {};  // discovery comments, for write_plan()
  std::vector<std::string> down = {};  // servers that were down; the plan may omit them
  std::vector<discover::MissingServer> missing = {};  // named, but neither found nor excluded
  bool is_discovered = false;                         // the nodes do not come from a file
  bool has_target = true;  // false if the plan restarts the servers only because it has no version
  bool has_absent_server = false;  // discovery missed a server, even if the plan excludes it
  Origins origins = {};
  std::vector<plan::Node> departed =
      {};  // the members that the operation has taken out of the plan
};

using plan::NamedFiles;

// Reads the plan file or discovers a plan from the running cluster, and validates the plan. A
// discovered plan is assigned a path in the state directory, where execute_run() later writes it. If
// no target release is given, the plan restarts the servers on their current version. Only discovery
// can tell that version, so it stays empty for a file that lists the nodes.
LoadedPlan load_plan(const Settings& settings,
                     const PlanSource& source,
                     NamedFiles files = NamedFiles::checked);

// Builds a plan by inspecting the running cluster. Sets the plan's path to `file`, but does not
// write the file. The plan may be incomplete. `source` may name a short plan.
LoadedPlan discover_plan(const Settings& settings,
                         const PlanSource& source,
                         const plan::fs::path& file);

// Applies the credentials of the command line. An authentication method replaces the plan's method;
// the two are never combined.
void override_credentials(plan::Plan& plan, const Settings& settings);

extern const findings::Kind kServerMissing;

// Returns a risk for each server. A run that accepts it leaves that server out (I14).
findings::Findings to_findings(const std::vector<discover::MissingServer>& missing);

void print_problems(const base::Problems& problems);

}  // namespace commands
