// SPDX-License-Identifier: Apache-2.0
#include "checks/check_streams.h"

#include "actions/backup_streams.h"
#include "actions/leaders.h"
#include "actions/stream_access.h"
#include "base/files.h"
#include "base/first_few.h"
#include "cluster/replication.h"
#include "playbook/forecast.h"
#include "playbook/playbook.h"

#include <algorithm>

#include <fmt/core.h>

namespace checks {

namespace {

constexpr std::size_t kMaxNamedStreams = 20;

// Returns why the run will have no access to the group; empty if it will.
using AccessObstacle = std::function<std::string(const cluster::RaftGroupView&)>;

void check_keep_online(StreamChecks& checks,
                       const playbook::Steps& steps,
                       const cluster::Snapshot& now,
                       const AccessObstacle& access_obstacle) {
  const bool adds = playbook::has_effect(steps, playbook::Effect::adds_replicas);
  if (adds && !playbook::has_effect(steps, playbook::Effect::restores_replicas))
    checks.findings.push_back({"",
                               "the playbook adds replicas and does not remove them",
                               "add the step restore-replicas after each-node"});
  auto candidates = cluster::replication_candidates(checks.plan, now);
  std::map<std::string, std::vector<std::string>> by_obstacle;
  for (auto& [key, group, obstacle] : candidates) {
    if (obstacle.empty())
      obstacle = adds ? access_obstacle(group) : "the playbook has no step add-replicas";
    const auto pattern =
        group.account + "/" + group.stream + (group.consumer.empty() ? "" : "/" + group.consumer);
    by_obstacle[obstacle].push_back(pattern);
    if (obstacle.empty()) checks.plan.policy.jetstream.accept_loss.push_back(pattern);
  }
  for (const auto& [obstacle, patterns] : by_obstacle) {
    const auto names = base::first_few(patterns, kMaxNamedStreams);
    if (obstacle.empty()) {
      checks.findings.push_back(
          {"",
           fmt::format("kept online: {}; {}",
                       names,
                       playbook::describe_replication(cluster::total_of(candidates))),
           "policy.jetstream.keep_online: [] turns this off",
           Severity::note});
    } else {
      checks.findings.push_back({"",
                                 fmt::format("{} cannot be kept online: {}", names, obstacle),
                                 "",
                                 Severity::warning});
    }
  }
}

std::vector<Finding> check_backup(const plan::Plan& plan,
                                  const cluster::Snapshot& now,
                                  bool checks_host) {
  std::vector<Finding> findings;
  std::uint64_t bytes = 0;
  std::vector<std::string> omitted;
  for (const auto& [key, group] : cluster::raft_groups(now)) {
    if (!group.consumer.empty()) continue;
    if (actions::supports_backup(group, now)) {
      bytes += group.replicas.front().stream->state.bytes;
    } else {
      omitted.push_back(key);
    }
  }
  const auto& directory = plan.policy.jetstream.backup;
  const auto size = fmt::format("the backup takes about {} in {}, before compression",
                                base::format_bytes(bytes),
                                directory.string());
  const auto available = base::free_space(directory);
  if (checks_host && !(available && *available > bytes)) {
    findings.push_back(
        {"", size, "that is not available; free disk space, or change policy.jetstream.backup"});
  } else {
    findings.push_back({"", size, "", Severity::note});
  }
  if (!omitted.empty())
    findings.push_back({"",
                        "no backup of " + base::first_few(omitted, kMaxNamedStreams),
                        "servers before 2.15 cannot back up streams in memory",
                        Severity::warning});
  return findings;
}

// Checks that the run can read the streams that a key of policy.jetstream selects.
void check_readable(std::vector<Finding>& findings,
                    const std::string& key,
                    const std::vector<std::string>& patterns,
                    const cluster::Snapshot& now,
                    const AccessObstacle& access_obstacle) {
  std::set<std::string> obstacles;
  const auto groups = cluster::raft_groups(now);
  for (const auto& pattern : patterns) {
    bool matches = false;
    for (const auto& [name, group] : groups) {
      if (!plan::matches_asset({pattern}, group.account, group.stream)) continue;
      obstacles.insert(access_obstacle(group));
      matches = true;
    }
    if (!matches)
      findings.push_back(
          {"", fmt::format("{}: '{}' applies to no stream", key, pattern), "", Severity::warning});
  }
  for (const auto& obstacle : obstacles) {
    if (!obstacle.empty()) findings.push_back({"", key + ": " + obstacle});
  }
}

// Gates compare counters, which cannot tell a lost message from one that the stream has removed.
void note_unverified_streams(std::vector<Finding>& findings,
                             const plan::Plan& plan,
                             const cluster::Snapshot& now) {
  std::vector<std::string> names;
  for (const auto& [key, group] : cluster::raft_groups(now)) {
    if (group.consumer.empty() && !nats::has_no_limits(group.replicas.front().stream->config) &&
        !plan::matches_asset(plan.policy.jetstream.verify_content, group.account, group.stream))
      names.push_back(group.account + "/" + group.stream);
  }
  if (names.empty()) return;
  findings.push_back(
      {"",
       "a loss of messages may go unnoticed in streams that remove messages themselves: " +
           base::first_few(names, kMaxNamedStreams),
       "policy.jetstream.verify_content compares their replicas message by message",
       Severity::note});
}

}  // namespace

StreamChecks check_streams(const plan::Plan& plan,
                           const playbook::Steps& steps,
                           const cluster::Snapshot& now,
                           const cluster::Poller* poller) {
  StreamChecks checks{{}, plan};
  if (steps.recovery.empty()) return checks;  // no member is changed
  const bool gets_access =
      std::any_of(steps.list.begin(), steps.list.end(), playbook::is_access_only);
  std::optional<actions::StreamAccess> access;
  if (poller) access.emplace(plan, *poller);
  const AccessObstacle access_obstacle = [&](const cluster::RaftGroupView& group) {
    if (!access || (gets_access && actions::is_domain_of_temp_node(plan, now, group.domain)))
      return std::string();
    const auto permitted = access->check(group);
    return permitted ? std::string() : permitted.error().what;
  };
  check_keep_online(checks, steps, now, access_obstacle);
  auto& findings = checks.findings;
  const auto& policy = plan.policy.jetstream;
  if (playbook::has_effect(steps, playbook::Effect::backs_up_streams)) {
    check_readable(findings, "policy.jetstream.backup", {"*"}, now, access_obstacle);
    for (auto& finding : check_backup(plan, now, access.has_value()))
      findings.push_back(std::move(finding));
  } else if (!policy.backup.empty()) {
    findings.push_back(
        {"", "the playbook makes no backup", "add the step backup-streams", Severity::warning});
  }
  if (playbook::has_effect(steps, playbook::Effect::reads_replicas)) {
    check_readable(
        findings, "policy.jetstream.verify_content", policy.verify_content, now, access_obstacle);
  } else if (!policy.verify_content.empty()) {
    findings.push_back(
        {"", "the playbook verifies no content", "add the step verify-content", Severity::warning});
  }
  note_unverified_streams(findings, plan, now);
  return checks;
}

}  // namespace checks
