// SPDX-License-Identifier: Apache-2.0
#include "commands/roll_back_cluster.h"

#include "commands/check.h"
#include "commands/history.h"
#include "commands/release_path.h"
#include "commands/rollback_goal.h"
#include "commands/unfinished_run.h"
#include "commands/upgrade.h"
#include "output/console.h"
#include "output/history_text.h"
#include "platform/platform.h"
#include "playbook/playbook.h"
#include "run/change_of_run.h"
#include "run/next_steps.h"

#include <algorithm>

#include <fmt/format.h>

namespace commands {

namespace {

RunningVersions fetch_running_versions(const Session& session) {
  const auto now = session.poller->fetch();
  RunningVersions running;
  for (const auto& node : session.plan.nodes)
    running[node.name] = release::running_version(node, now);
  return running;
}

// Completes `source` from the cluster's history. Returns an exit code.
int aim_at_previous_state(const Settings& settings, std::int64_t number, PlanSource& source) {
  const auto [session, exit_code, history] = open_history(settings, source);
  if (!session) return exit_code;
  const auto running = fetch_running_versions(*session);
  const auto goal = number > 0 ? find_goal_before(number, session->plan, history, running)
                               : find_rollback_goal(session->plan,
                                                    history,
                                                    read_unfinished_run(*session).record,
                                                    running,
                                                    session->clock->wall());
  if (!goal) return output::fail(settings.output, run::Reason::not_ready, goal.error().what);
  if (goal->version.empty() && source.names_release())
    return output::fail(settings.output,
                        run::Reason::usage_error,
                        "--binary and --image do not apply to the rollback of a reload");
  output::print_error(fmt::format("{}: {} ({})",
                                  number > 0 ? fmt::format("change {}", number) : "last change",
                                  output::describe_history_entry(goal->change),
                                  goal->change.result));
  source.undoes = goal->change;
  if (goal->version.empty()) {
    source.playbook = playbook::kReload;
    source.files.restores = goal->change.config_backup;
    return run::kSuccess;
  }
  source.to = goal->version;
  source.only = goal->only;
  if (goal->is_upgrade) source.playbook = playbook::kUpgrade;
  return run::kSuccess;
}

// Returns whether the member runs a version that the run has neither found nor selected.
bool is_changed_by_others(const Session& session,
                          const run::RunState& state,
                          const plan::Node& node,
                          const std::string& running) {
  const auto before = state.version_before(node.name);
  if (running.empty() || before.empty() || running == before) return false;
  const auto phase = state.phase_of(node.name);
  // The run's own binary may report another version, and then fails its gate.
  if (phase == run::NodePhase::restarting || phase == run::NodePhase::recovering) return false;
  if (running != state.release) return true;
  if (phase != run::NodePhase::pending || platform::uses_pod_template(node)) return false;
  // A server that shares its binary with an upgraded one runs natsctl's release.
  const auto facts = session.executors.at(node.name)->facts();
  return facts && facts->running && facts->running->release != state.release;
}

}  // namespace

std::optional<PlanSource> undo_after_other_change(const Session& session,
                                                  const run::RunState& state) {
  const auto running = fetch_running_versions(session);
  if (std::ranges::none_of(session.plan.nodes, [&](const plan::Node& node) {
        return is_changed_by_others(session, state, node, running.at(node.name));
      }))
    return std::nullopt;

  auto change = run::change_of(state, state.reason.value_or(run::Reason::interrupted));
  // Like the run's own rollback, this one also undoes a run that was itself a rollback.
  change.command = playbook::kUpgrade;
  change.servers = run::nodes_to_roll_back(state);
  change.from.clear();
  for (const auto& node : change.servers) {
    if (!std::ranges::contains(change.from, state.version_before(node)))
      change.from.push_back(state.version_before(node));
  }
  const auto goal = goal_before_upgrade(session.plan, change, running);
  if (!goal) return std::nullopt;

  auto plan = with_release(session.plan,
                           {.version = goal->version,
                            .binary = {},
                            .sha256 = {},
                            .mirror = session.plan.release.mirror});
  plan.only = goal->only;
  plan.policy.playbook = goal->is_upgrade ? playbook::kUpgrade : "downgrade";
  return PlanSource{.to = goal->version,
                    .playbook = plan.policy.playbook,
                    .undoes = std::move(change),
                    .of_run = std::move(plan)};
}

int roll_back_cluster(const Settings& settings,
                      const PlanSource& cluster,
                      const ControlOptions& options) {
  auto source = cluster;
  source.playbook = "downgrade";
  if (options.change > 0 || !source.names_release()) {
    if (const int exit_code = aim_at_previous_state(settings, options.change, source))
      return exit_code;
  }
  if (options.dry_run) return show_plan(settings, source, options.run_options);
  return upgrade_cluster(settings,
                         {.source = source, .yes = options.yes, .run_options = options.run_options})
      .exit_code;
}

}  // namespace commands
