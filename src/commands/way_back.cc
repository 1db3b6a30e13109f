// SPDX-License-Identifier: Apache-2.0
#include "commands/way_back.h"

#include "backup/way_back.h"
#include "base/text.h"
#include "checks/jetstream_checks.h"
#include "cluster/io/orphaned_streams.h"
#include "cluster/offline_peers.h"
#include "cluster/raft_groups.h"
#include "cluster/restart_risks.h"
#include "output/overview.h"
#include "playbook/operation_type.h"
#include "run/known_backups.h"

#include <algorithm>
#include <set>

#include <fmt/core.h>

namespace commands {

namespace {

std::string describe_latest_backup(const Session& session) {
  for (const auto& [root, manifest] :
       run::find_known_backups(session.settings.state_dir, session.plan)) {
    const auto& [accounts, streams] = manifest.selection;
    if (manifest.is_finished && accounts.empty() && streams.empty())
      return fmt::format("none in this run; the latest is `{}`", root.string());
  }
  return {};
}

std::set<std::string> find_lost_streams(const findings::Finding& finding,
                                        const Review& review,
                                        const Session& session) {
  std::set<std::string> lost;
  if (finding.id == checks::kOnlyReplicaOnPeer.id) {
    for (const auto& gone : cluster::peers_outside_of(review.now)) {
      if (gone.label() != finding.subject) continue;
      lost.insert_range(
          cluster::find_orphaned_streams(review.plan, *session.poller, review.now, gone.domain)
              .names);
    }
  } else if (std::ranges::none_of(*cluster::shared_raft_groups(review.now), [&](const auto& entry) {
               return entry.second.path() == finding.subject;
             })) {
    lost.insert(finding.subject);
  }
  return lost;
}

}  // namespace

std::string overview_of_way_back(const Session& session, const Review& review) {
  const auto& steps = review.preview.steps;
  const auto versions = versions_of(review.path);
  const backup::VersionChange change{
      .from = backup::versions_with_streams(review.now),
      .to = versions.empty() ? review.plan.release.version : versions.back(),
      .backs_up = playbook::has_effect(steps, playbook::Effect::backs_up_streams),
      .findings = review.findings};
  std::string backup;
  if (change.backs_up) {
    backup = "of every stream, in " + review.plan.policy.jetstream.backup.string();
  } else if (!change.from.empty() && playbook::operation_of(steps).is_rolling) {
    backup = describe_latest_backup(session);
  }
  const auto terminal = session.settings.terminal();
  return output::overview_row("backup", backup, terminal) +
         output::overview_row("way back", backup::describe_limits(change), terminal);
}

void add_restore_commands(Review& review, const Session& session) {
  const auto may_be_loss = [](const findings::Finding& finding) {
    return finding.id == checks::kOnlyReplicaOnPeer.id ||
           finding.id == cluster::kStreamUnhealthy.id;
  };
  if (std::ranges::none_of(review.findings, may_be_loss)) return;
  const auto& settings = session.settings;
  const auto backups = run::find_known_backups(settings.state_dir, session.plan);
  if (backups.empty()) return;
  auto cluster = settings.cluster_arguments;
  if (cluster.empty()) cluster = {session.plan.file};
  for (auto& finding : review.findings) {
    if (!may_be_loss(finding)) continue;
    for (const auto& sentence : run::describe_restores(backups,
                                                       find_lost_streams(finding, review, session),
                                                       cluster,
                                                       settings.state_dir_option()))
      finding.remedy += (finding.remedy.empty() ? "" : " ") + sentence;
  }
}

}  // namespace commands
