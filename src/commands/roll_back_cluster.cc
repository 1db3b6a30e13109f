// SPDX-License-Identifier: Apache-2.0
#include "commands/roll_back_cluster.h"

#include "commands/check.h"
#include "commands/history.h"
#include "commands/rollback_goal.h"
#include "commands/unfinished_run.h"
#include "commands/upgrade.h"
#include "output/console.h"
#include "output/history_text.h"
#include "playbook/playbook.h"

#include <algorithm>

namespace commands {

namespace {

// Completes `source` from the cluster's history. Returns an exit code.
int aim_at_previous_state(const Settings& settings, PlanSource& source) {
  const auto [session, exit_code, history] = open_history(settings, source);
  if (!session) return exit_code;
  const auto now = session->poller->fetch();
  std::map<std::string, std::string> running;
  for (const auto& node : session->plan.nodes)
    running[node.name] = release::running_version(node, now);

  const auto goal =
      find_rollback_goal(history.entries, read_unfinished_run(*session).record, running);
  if (!goal) return output::fail(settings.output, run::Reason::not_ready, goal.error().what);
  if (goal->change) {
    output::print_error("last change: " + output::describe_history_entry(*goal->change) + " (" +
                        goal->change->result + ")");
  }
  if (goal->config_backup.empty()) {
    source.to = goal->version;
    if (goal->is_upgrade) source.playbook = playbook::kUpgrade;
    return run::kSuccess;
  }
  source.playbook = playbook::kReload;
  source.files.restores = goal->config_backup;
  source.backed_up = goal->backed_up;
  return run::kSuccess;
}

}  // namespace

int roll_back_cluster(const Settings& settings,
                      const PlanSource& cluster,
                      const ControlOptions& options) {
  auto source = cluster;
  source.playbook = "downgrade";
  if (const int exit_code = source.names_release() ? 0 : aim_at_previous_state(settings, source))
    return exit_code;
  if (options.dry_run) return show_plan(settings, source, options.run_options);
  return upgrade_cluster(settings,
                         {.source = source, .yes = options.yes, .run_options = options.run_options})
      .exit_code;
}

}  // namespace commands
