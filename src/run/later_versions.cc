// SPDX-License-Identifier: Apache-2.0
#include "run/later_versions.h"

#include "base/text.h"
#include "checks/later_changes.h"
#include "platform/platform.h"

#include <algorithm>

#include <fmt/format.h>

namespace run {

namespace {

const findings::Kind kUntouchedServer(
    {.id = "untouched-server",
     .severity = findings::Severity::risk,
     .why = "The rollback would change a server that the run did not upgrade.",
     .explanation =
         "A rollback changes only the servers that the run changed, unless others share their "
         "binary or their Pod template. This server runs the new version, but the run did not "
         "restart it. Either it picked up the shared version, or somebody has upgraded it on "
         "purpose.\n\nIf you accept the risk, this server is rolled back too."});

bool was_rolled_back(const HistoryEntry& entry) {
  return entry.result == id_of(Reason::rolled_back) ||
         entry.result == id_of(Reason::rolled_back_elsewhere) ||
         entry.result == id_of(Reason::failed_and_rolled_back);
}

}  // namespace

bool may_leave_version(const HistoryEntry& change, const std::string& version) {
  if (version == change.to) return !was_rolled_back(change);
  return !change.has_succeeded() && std::ranges::contains(change.from, version);
}

std::string name_of_change(const HistoryEntry& entry) {
  return fmt::format("the {}{} by {} (run {})",
                     entry.command,
                     entry.changes_version() ? " to " + entry.to : "",
                     base::join(entry.operators, " and "),
                     entry.runs.back());
}

bool is_undone(const HistoryEntry& entry) {
  return was_rolled_back(entry) || (entry.command == kRollbackCommand && entry.has_succeeded());
}

ClusterHistory read_history_or_empty(const plan::Plan& plan, platform::Executors& executors) {
  auto history = read_history(plan, executors);
  return history ? *std::move(history) : ClusterHistory();
}

findings::Findings check_later_versions(const ClusterHistory& history,
                                        const HistoryEntry& undone,
                                        const VersionRollback& rollback) {
  const auto& running = rollback.running;
  if (running == rollback.goal) return {};
  if (rollback.is_untouched) {
    return {kUntouchedServer.at(
        rollback.node.name,
        platform::uses_pod_template(rollback.node)
            ? "The run did not change this Pod, but it shares the template of the others."
            : fmt::format("The server has been restarted with {} outside this run.", running))};
  }
  auto later = history.changes_after(undone, rollback.node.name);
  // Skip the runs that have left this server's version as it was.
  std::erase_if(later, [&](const HistoryEntry& entry) {
    return !entry.changes_version() || was_rolled_back(entry) ||
           (!entry.has_succeeded() &&
            (entry.to == rollback.goal || std::ranges::contains(entry.from, running)));
  });

  std::vector<std::string> causes;
  for (const auto& entry : later)
    causes.push_back(name_of_change(entry));
  if (!running.empty() && !may_leave_version(later.empty() ? undone : later.back(), running))
    causes.push_back(fmt::format("a restart with {} outside natsctl", running));
  if (causes.empty()) return {};
  return {checks::kChangedSince.at(
      rollback.node.name,
      fmt::format("The version has been changed since, by {}.", base::join(causes, ", and by ")),
      "Find out why, before you go back to " + rollback.goal + ".")};
}

}  // namespace run
