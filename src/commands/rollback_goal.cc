// SPDX-License-Identifier: Apache-2.0
#include "commands/rollback_goal.h"

#include "nats/version.h"
#include "output/history_text.h"
#include "platform/platform.h"
#include "run/last_change.h"

#include <algorithm>
#include <regex>

#include <fmt/format.h>

namespace commands {

namespace {

base::Error no_rollback_goal(const std::string& cause, const std::string& version = "VERSION") {
  return {
      base::ErrorCode::not_found,
      fmt::format(
          "cannot roll back: {}\nTo go back to an earlier version, add --to {}", cause, version)};
}

base::Result<nats::Version> version_to_restore(const run::HistoryEntry& change) {
  const bool is_rollback = change.command == run::kRollbackCommand;
  if (!is_rollback && change.from.size() != 1) {
    return no_rollback_goal(fmt::format(
        "the servers ran different versions before the {}\nWith that run's journal, `natsctl "
        "rollback RUN` returns each server to its own.",
        output::describe_history_entry(change)));
  }
  const auto version = nats::Version::parse(is_rollback ? change.to : change.from.front());
  if (!version) return no_rollback_goal("the history has an invalid version");
  return *version;
}

// The Pods of a StatefulSet have one template, so they can only go back together.
bool is_reached_by(const run::HistoryEntry& change,
                   const plan::Plan& plan,
                   const plan::Node& node) {
  const auto is_touched = [&](const plan::Node* one) {
    return std::ranges::contains(change.servers, one->name);
  };
  return is_touched(&node) ||
         (platform::uses_pod_template(node) &&
          std::ranges::any_of(plan.nodes_of_cluster(plan.cluster_of(node.name)), is_touched));
}

base::Result<void> check_servers_of_change(const plan::Plan& plan,
                                           const run::HistoryEntry& change) {
  if (std::ranges::contains(change.servers, "…")) {
    return no_rollback_goal("the history does not list all servers of the " +
                            output::describe_history_entry(change));
  }
  if (std::ranges::any_of(change.servers, [&](const auto& name) { return plan.is_member(name); }))
    return {};
  return no_rollback_goal(
      fmt::format("the {} touched none of these servers", output::describe_history_entry(change)));
}

base::Result<RollbackGoal> goal_before_reload(const run::HistoryEntry& change,
                                              const run::ClusterHistory& history) {
  if (is_backup_id(change.config_backup)) return RollbackGoal{.change = change};
  std::string suggestion = "VERSION";
  for (const auto& entry : history.entries) {
    if (!entry.changes_version()) continue;
    const auto version = version_to_restore(entry);
    suggestion = version && history.is_confirmed(entry) ? version->text() : "VERSION";
  }
  return no_rollback_goal(
      fmt::format("natsctl has no backup of the files of the {}. Restore them, and reload again.",
                  output::describe_history_entry(change)),
      suggestion);
}

}  // namespace

bool is_backup_id(const std::string& text) {
  static const std::regex backup_id("(undo-)?[0-9a-f]{16}");  // see config::identify_change()
  return std::regex_match(text, backup_id);
}

base::Result<RollbackGoal> goal_before_upgrade(const plan::Plan& plan,
                                               const run::HistoryEntry& change,
                                               const RunningVersions& running) {
  TRY(check_servers_of_change(plan, change));
  const auto version = TRY(version_to_restore(change));
  RollbackGoal goal{.change = change, .version = version.text()};
  bool has_older = false;
  bool has_newer = false;
  for (const auto& node : plan.nodes) {
    const auto& text = running.at(node.name);
    if (text != goal.version && !is_reached_by(change, plan, node)) continue;
    goal.only.push_back(node.name);
    const auto other = nats::Version::parse(text);
    has_older |= other && *other < version;
    has_newer |= other && version < *other;
  }
  if (goal.only.size() == plan.nodes.size()) goal.only.clear();
  goal.is_upgrade = has_older && !has_newer;
  return goal;
}

base::Result<RollbackGoal> find_rollback_goal(const plan::Plan& plan,
                                              const run::ClusterHistory& history,
                                              const std::optional<run::RunRecord>& unfinished,
                                              const RunningVersions& running,
                                              base::WallTime now) {
  const auto change = run::find_last_change(history, now);
  if (!change) return no_rollback_goal(change.error().what);
  if (run::changes_config(*change)) TRY(check_servers_of_change(plan, *change));
  auto goal = TRY(run::changes_config(*change) ? goal_before_reload(*change, history)
                                               : goal_before_upgrade(plan, *change, running));

  // One server can have written the record, so it only confirms the history.
  if (!unfinished || !unfinished->is_rolling_back()) return goal;
  const auto recorded = nats::Version::parse(unfinished->previous_release);
  if (!recorded || recorded->text() == goal.version) return goal;
  return no_rollback_goal(
      fmt::format("an unfinished run is rolling back to {}, but the last change in the history is "
                  "the {}",
                  recorded->text(),
                  output::describe_history_entry(*change)));
}

base::Result<RollbackGoal> find_goal_before(std::int64_t number,
                                            const plan::Plan& plan,
                                            const run::ClusterHistory& history,
                                            const RunningVersions& running) {
  const auto change = run::find_numbered_change(history, number);
  if (!change) return no_rollback_goal(change.error().what);
  const auto refuse = [&](const char* reason) {
    return base::Error(base::ErrorCode::invalid,
                       fmt::format("cannot roll back change {}, the {}\n{}",
                                   number,
                                   output::describe_history_entry(*change),
                                   reason));
  };
  if (change->command == run::kRollbackCommand)
    return refuse("To go forward again, repeat the upgrade or the reload.");
  if (change->changes_version()) return goal_before_upgrade(plan, *change, running);
  if (!run::changes_config(*change)) return refuse("It changed neither a version nor a config.");
  TRY(check_servers_of_change(plan, *change));
  return goal_before_reload(*change, history);
}

}  // namespace commands
