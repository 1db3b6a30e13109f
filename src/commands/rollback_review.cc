// SPDX-License-Identifier: Apache-2.0
#include "commands/rollback_review.h"

#include "base/first_few.h"
#include "base/text.h"
#include "checks/later_changes.h"
#include "commands/rollback_goal.h"
#include "platform/platform.h"
#include "rules/catalog.h"
#include "run/last_change.h"
#include "run/later_versions.h"

#include <algorithm>
#include <ranges>
#include <set>

#include <fmt/format.h>

namespace commands {

namespace {

constexpr std::size_t kMaxNamedAdvisories = 3;

// Returns whether the attempts directly before `change`, with the same files, have touched the member.
bool was_touched_by_failed_attempt(const run::ClusterHistory& history,
                                   const run::HistoryEntry& change,
                                   const std::string& member) {
  const auto* copy = history.copy_of(member);
  if (copy == nullptr) return false;
  bool is_earlier = false;
  for (const auto& entry : copy->entries | std::views::reverse) {
    if (is_earlier && run::changes_config(entry)) {
      if (entry.config_backup != change.config_backup || entry.command != change.command ||
          entry.has_succeeded())
        return false;
      if (std::ranges::contains(entry.servers, member)) return true;
    }
    is_earlier = is_earlier || entry.is_same_change(change);
  }
  return false;
}

// Returns the reload that an unfinished rollback is undoing, or else `change` itself.
run::HistoryEntry find_undone_reload(const run::ClusterHistory& history,
                                     const run::HistoryEntry& change,
                                     const std::string& member) {
  const auto* copy = history.copy_of(member);
  if (copy == nullptr || change.command != run::kRollbackCommand || change.has_succeeded())
    return change;
  for (const auto& entry : copy->entries | std::views::reverse) {
    if (entry.config_backup == change.config_backup && entry.command != change.command)
      return entry;
  }
  return change;
}

// Determines who has changed the files of one server after the reload that is being undone.
class LaterFileChanges {
 public:
  LaterFileChanges(const Session& session,
                   const run::ClusterHistory& history,
                   const plan::Node& node)
      : node_(node),
        executor_(*session.executors.at(node.name)),
        undone_(find_undone_reload(history, *session.source.undoes, node.name)),
        is_undone_(run::is_undone(undone_)) {
    for (auto& entry : history.changes_after(undone_, node.name)) {
      if (entry.command == run::kRollbackCommand && entry.config_backup == undone_.config_backup) {
        is_undone_ = is_undone_ || run::is_undone(entry);
      } else if (run::changes_config(entry)) {
        if (!is_backup_id(entry.config_backup)) entry.config_backup.clear();
        later_.push_back(std::move(entry));
      }
    }
  }

  findings::Findings check(const std::vector<std::string>& files) {
    for (const auto& file : files)
      examine(file);
    findings::Findings found;
    if (!runs_.empty()) {
      found.push_back(
          checks::kChangedSince.at(node_.name,
                                   fmt::format("The same files have been changed since, by {}.",
                                               base::join(runs_, ", and by ")),
                                   "To keep that change, use `natsctl reload --edit` instead."));
    }
    if (!edited_.empty()) found.push_back(checks::edited_since_finding(node_.name, edited_));
    return found;
  }

 private:
  std::optional<bool> is_as_installed_by(const run::HistoryEntry& change,
                                         const plan::fs::path& file) {
    const auto installed = checks::read_installed_files(executor_, node_, change.config_backup);
    return installed ? checks::is_as_installed(executor_, *installed, file) : std::nullopt;
  }

  // For a change that has recorded no checksums.
  bool is_written_after(const run::HistoryEntry& change, const plan::fs::path& file) {
    const auto time = executor_.change_time(file);
    return !time || *time > change.updated + run::kMaxClockSkew;
  }

  // Only a backup tells which files a reload has changed. There is none of files that were edited in
  // place, and that of a local process is in the other operator's state directory.
  bool may_have_written(const run::HistoryEntry& change, const plan::fs::path& file) {
    const auto& backup = change.config_backup;
    return backup.empty() || !executor_.read_file(platform::backup_marker(node_, backup)) ||
           checks::has_backup(executor_, node_, backup, file);
  }

  void examine(const plan::fs::path& file) {
    auto writers = later_;
    std::erase_if(writers, [&](const auto& entry) { return !may_have_written(entry, file); });
    // Another run may have installed the same files again, and replaced the backup.
    const bool is_repeated =
        std::ranges::contains(writers, undone_.config_backup, &run::HistoryEntry::config_backup);
    const auto is_intact = is_as_installed_by(undone_, file);
    if (!is_undone_ && !is_repeated &&
        is_intact.value_or(writers.empty() && !is_written_after(undone_, file)))
      return;

    for (const auto& entry : writers) {
      if (auto name = run::name_of_change(entry); !std::ranges::contains(runs_, name))
        runs_.push_back(std::move(name));
    }
    const auto is_explained_by = [&](const run::HistoryEntry& entry) {
      return entry.config_backup.empty() || entry.command == run::kRollbackCommand ||
             is_as_installed_by(entry, file).value_or(true);
    };
    if (std::ranges::none_of(writers, is_explained_by)) edited_.push_back(file);
  }

  const plan::Node& node_;
  platform::Executor& executor_;
  const run::HistoryEntry undone_;
  bool is_undone_;  // the previous files have been restored once already
  std::vector<run::HistoryEntry> later_;
  std::vector<std::string> runs_;
  std::vector<plan::fs::path> edited_;
};

// The user of a process may have written its history, so that needs the kept binary too. The server in
// a container or a Pod cannot. A binary or image alone is no proof, because a run stages it on servers
// that it never reaches.
bool has_run_version(const Session& session,
                     const run::ClusterHistory& history,
                     const std::string& node,
                     const std::string& version) {
  if (session.source.of_run) return true;  // the journal has observed it
  const auto* copy = history.copy_of(node);
  const auto is_proof = [&](const run::HistoryEntry& entry) {
    return std::ranges::contains(entry.servers, node) &&
           (entry.from == std::vector{version} || (entry.to == version && entry.has_succeeded()));
  };
  return copy != nullptr && std::ranges::any_of(copy->entries, is_proof) &&
         (platform::traits_of(session.plan.find(node)->executor).uses_images ||
          session.executors.at(node)->binary_path(version));
}

// The catalog's own rule covers a newer version.
findings::Findings check_added_advisories(const Session& session,
                                          const Review& review,
                                          const run::ClusterHistory& history) {
  const auto& version = review.plan.release.version;
  const auto target = nats::Version::parse(version);
  if (!target) return {};
  std::vector<std::string> nodes;
  std::set<std::string> ids;
  for (const auto& node : review.plan.nodes) {
    if (!review.plan.is_selected(node.name)) continue;
    const auto running = nats::Version::parse(release::running_version(node, review.now));
    if (!running || !(*target < *running)) continue;
    auto added = rules::compare_advisories(rules::catalog(), {*running}, *target).introduced;
    std::erase_if(added, [](const auto* advisory) { return !rules::is_serious(*advisory); });
    if (added.empty() || has_run_version(session, history, node.name, version)) continue;
    nodes.push_back(node.name);
    for (const auto* advisory : added)
      ids.insert(advisory->id);
  }
  if (nodes.empty()) return {};
  const auto& kind = rules::catalog().find("advisory-added")->description;
  return {{.id = kind.id,
           .severity = kind.severity,
           .what = fmt::format("natsctl cannot prove that {} has run on {}. It adds {}.",
                               version,
                               base::first_few(nodes, kMaxNamedAdvisories),
                               base::first_few({ids.begin(), ids.end()}, kMaxNamedAdvisories)),
           .why = kind.why,
           .remedy = "Choose a later patch with --to."}};
}

}  // namespace

std::vector<std::string> servers_to_restore(const Session& session) {
  const auto& change = *session.source.undoes;
  const auto history = run::read_history_or_empty(session.plan, session.executors);
  std::vector<std::string> servers;
  for (const auto& node : session.plan.nodes) {
    if (std::ranges::contains(change.servers, node.name) ||
        was_touched_by_failed_attempt(history, change, node.name))
      servers.push_back(node.name);
  }
  return servers;
}

findings::Findings check_rollback_run(const Session& session, const Review& review) {
  if (session.settings.command != run::kRollbackCommand) return {};
  const auto history = run::read_history_or_empty(session.plan, session.executors);
  findings::Findings found;
  if (!session.source.files.restores.empty()) {
    for (const auto& [name, change] : review.config_changes) {
      LaterFileChanges later(session, history, *review.plan.find(name));
      findings::append(found, later.check(change.replaced));
    }
    return found;
  }

  const auto& undone = session.source.undoes;
  for (const auto& node : review.plan.nodes) {
    if (!undone || !review.plan.is_selected(node.name)) continue;
    // A Pod that is recreated during a run gets the new template, and the run may then skip it.
    const bool was_run_whole = undone->has_succeeded() && undone->runs.size() == 1;
    const run::VersionRollback rollback{
        node,
        release::running_version(node, review.now),
        review.plan.release.version,
        was_run_whole && !std::ranges::contains(undone->servers, node.name)};
    findings::append(found, run::check_later_versions(history, *undone, rollback));
  }
  findings::append(found, check_added_advisories(session, review, history));
  return found;
}

}  // namespace commands
