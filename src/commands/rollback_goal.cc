// SPDX-License-Identifier: Apache-2.0
#include "commands/rollback_goal.h"

#include "nats/version.h"
#include "output/history_text.h"
#include "playbook/playbook.h"
#include "playbook/reload.h"

#include <algorithm>
#include <regex>

#include <fmt/format.h>

namespace commands {

namespace {

using RunningVersions = std::map<std::string, std::string>;

base::Error no_rollback_goal(const std::string& cause, const std::string& version = "VERSION") {
  return {
      base::ErrorCode::not_found,
      fmt::format(
          "cannot roll back: {}\nTo go back to an earlier version, add --to {}", cause, version)};
}

// Of several previous versions, the newest is the shortest way back.
std::optional<nats::Version> version_to_restore(const run::HistoryEntry& change) {
  const bool is_rollback = change.command == run::kRollbackCommand;
  std::optional<nats::Version> newest;
  for (const auto& text : is_rollback ? std::vector{change.to} : change.from) {
    const auto version = nats::Version::parse(text);
    if (version && (!newest || *newest < *version)) newest = *version;
  }
  return newest;
}

RollbackGoal goal_with_version(const nats::Version& version, const RunningVersions& running) {
  bool has_older = false;
  bool has_newer = false;
  for (const auto& [node, text] : running) {
    const auto other = nats::Version::parse(text);
    has_older |= other && *other < version;
    has_newer |= other && version < *other;
  }
  return {.version = version.text(), .is_upgrade = has_older && !has_newer};
}

base::Result<RollbackGoal> goal_before_upgrade(const run::HistoryEntry& change,
                                               const RunningVersions& running) {
  const auto version = version_to_restore(change);
  if (!version) return no_rollback_goal("the history has an invalid version");
  for (const auto& [node, text] : running) {
    if (text.empty() || text == change.to || std::ranges::contains(change.from, text)) continue;
    return no_rollback_goal(fmt::format("{} runs {}, but the last change in the history is the {}",
                                        node,
                                        text,
                                        output::describe_history_entry(change)));
  }
  auto goal = goal_with_version(*version, running);
  goal.change = change;
  return goal;
}

// `upgrade` is the last change of version, if any.
base::Result<RollbackGoal> goal_before_reload(const run::HistoryEntry& change,
                                              const run::HistoryEntry* upgrade,
                                              const RunningVersions& running) {
  static const std::regex backup_id("(undo-)?[0-9a-f]{16}");  // see config::identify_change()
  RollbackGoal goal{
      .config_backup = change.config_backup, .backed_up = change.servers, .change = change};
  std::erase_if(goal.backed_up, [&](const auto& node) { return !running.contains(node); });
  if (std::regex_match(goal.config_backup, backup_id) && !goal.backed_up.empty()) return goal;
  const auto version = upgrade == nullptr ? std::nullopt : version_to_restore(*upgrade);
  return no_rollback_goal(
      fmt::format("the last change is the {}. natsctl has no backup of its files, so restore them "
                  "and reload again.",
                  output::describe_history_entry(change)),
      version ? version->text() : "VERSION");
}

}  // namespace

base::Result<RollbackGoal> find_rollback_goal(const std::vector<run::HistoryEntry>& history,
                                              const std::optional<run::RunRecord>& unfinished,
                                              const RunningVersions& running) {
  if (unfinished && unfinished->is_rolling_back()) {
    if (const auto version = nats::Version::parse(unfinished->previous_release))
      return goal_with_version(*version, running);
  }

  const run::HistoryEntry* last = nullptr;
  const run::HistoryEntry* upgrade = nullptr;
  for (const auto& entry : history) {
    if (entry.changes_version()) last = upgrade = &entry;
    if (entry.command == playbook::kReload || !entry.config_backup.empty()) last = &entry;
  }
  if (last == nullptr)
    return no_rollback_goal("natsctl has recorded no upgrade or reload on these servers");
  return last == upgrade ? goal_before_upgrade(*last, running)
                         : goal_before_reload(*last, upgrade, running);
}

}  // namespace commands
