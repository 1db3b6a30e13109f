// SPDX-License-Identifier: Apache-2.0
#include "run/way_back.h"

#include "backup/way_back.h"
#include "cluster/data_loss.h"
#include "cluster/restart_risks.h"
#include "run/data_verdict.h"
#include "run/known_backups.h"
#include "run/recovery_options.h"
#include "run/status.h"

#include <algorithm>
#include <set>

#include <fmt/core.h>

namespace run {

namespace {

std::vector<std::string> arguments_of_cluster(const RunState& state) {
  return state.cluster_arguments.empty() ? std::vector{state.plan_file} : state.cluster_arguments;
}

std::set<std::string> subjects_of_risk(const Ending& ending, const findings::Kind& kind) {
  std::set<std::string> subjects;
  for (const auto& risk : ending.risks) {
    if (risk.starts_with(kind.id + ":")) subjects.insert(risk.substr(kind.id.size() + 1));
  }
  return subjects;
}

// Covers the hops whose version a server has run, and that were not rolled back.
std::string describe_limits_of_run(const RunState& state) {
  backup::VersionChange change{.has_begun = true};
  for (const auto* hop : attempts_of(state)) {
    if (hop->footprint().restarted.empty() || (hop->reason && is_rolled_back(*hop->reason)))
      continue;
    change.to = hop->release;
    change.backs_up |= !findings::with_id(hop->findings, backup::kBackupSaved.id).empty();
    findings::append(change.findings, hop->findings);
  }
  const auto& before = attempts_of(state).front()->before;
  const auto start = before.find(cluster::kWholeCluster);
  if (start != before.end() && start->second.jetstream && !start->second.jetstream->streams.empty())
    change.from.insert_range(change_of_path(state).from);
  return change.to.empty() ? "" : backup::describe_limits(change);
}

}  // namespace

std::vector<std::string> describe_way_back(const RunState& state) {
  std::vector<std::string> lines;
  if (const auto limits = describe_limits_of_run(state); !limits.empty())
    lines.push_back("Way back: " + limits);
  std::set<std::string> roots;
  for (const auto* hop : attempts_of(state)) {
    for (const auto& saved : findings::with_id(hop->findings, backup::kBackupSaved.id)) {
      if (!roots.insert(saved.subject).second) continue;
      const auto arguments = backup::restore_arguments(arguments_of_cluster(state), saved.subject);
      lines.push_back(
          fmt::format("To restore the backup from before {}:\n  {}",
                      has_several_hops(state) ? "the hop to " + hop->release : "this run",
                      command_line(state.state_dir, arguments)));
    }
  }
  return lines;
}

std::vector<std::string> describe_restores(const std::filesystem::path& state_dir,
                                           const plan::Plan& plan,
                                           const RunState& state,
                                           const Ending& ending) {
  const auto backups = find_known_backups(state_dir, plan);
  if (backups.empty()) return {};
  const auto describe = [&](const std::set<std::string>& paths) {
    return describe_restores(backups, paths, arguments_of_cluster(state), state.state_dir);
  };

  auto stopped = state;
  stopped.ending = ending;
  auto lost = compare_jetstream_data(stopped).lost;
  for (const auto* kind :
       {&cluster::kDataLost, &cluster::kStoreNotPersistent, &cluster::kMessagesMissing})
    lost.merge(subjects_of_risk(ending, *kind));
  const auto damaged = subjects_of_risk(ending, cluster::kStreamDamaged);
  std::erase_if(lost, [&](const auto& path) { return damaged.contains(path); });

  auto sentences = describe(lost);
  for (const auto& sentence : describe(damaged))
    sentences.push_back("Try a repair first. " + sentence);
  return sentences;
}

}  // namespace run
