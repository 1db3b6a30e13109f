// SPDX-License-Identifier: Apache-2.0
#include "backup/inventory.h"
#include "base/files.h"
#include "checks/host_checks.h"
#include "checks/jetstream_checks.h"
#include "checks/stream_plan.h"

#include <algorithm>

#include <fmt/core.h>

// Checks for the two safeguards that read entire streams: the backup and verify_content.
namespace checks {

namespace {

const findings::Kind kStreamUnreadable(
    {.id = "stream-unreadable",
     .severity = findings::Severity::error,
     .why = "The run cannot back up or verify the streams as the plan requires.",
     .explanation = "policy.jetstream.backup and policy.jetstream.verify_content read each stream "
                    "through its account's JetStream API. natsctl can access the account of the "
                    "`auth` user, or every account through a temporary node."});

const findings::Kind kUnusedStreamPolicy(
    {.id = "unused-stream-policy",
     .severity = findings::Severity::note,
     .why = "The plan enables a safeguard that will have no effect.",
     .explanation = "A policy.jetstream setting takes effect only if the playbook includes the "
                    "corresponding step and the setting's patterns match a stream. The built-in "
                    "upgrade playbooks include the backup-streams and verify-content steps."});

void add_if_unreadable(findings::Findings& found,
                       PlannedAccess& access,
                       const cluster::RaftGroupView& stream) {
  if (const auto obstacle = access.obstacle(stream); !obstacle.empty())
    found.push_back(
        kStreamUnreadable.at(stream.path(), "The stream cannot be read: " + obstacle + "."));
}

findings::Finding missing_step(const std::string& key, const std::string& step) {
  return kUnusedStreamPolicy.at("policy.jetstream." + key,
                                "The playbook is missing the step " + step + ".",
                                "Add the step to the playbook.");
}

cluster::RaftGroups streams_in(const cluster::Snapshot& now) {
  auto groups = cluster::raft_groups(now);
  std::erase_if(groups, [](const auto& entry) { return !entry.second.consumer.empty(); });
  return groups;
}

bool changes_a_member(const Input& input) {
  return !input.steps.recovery.empty();
}

}  // namespace

findings::Findings check_backup(const Input& input) {
  const auto& directory = input.plan.policy.jetstream.backup;
  if (directory.empty() || !changes_a_member(input)) return {};
  if (!playbook::has_effect(input.steps, playbook::Effect::backs_up_streams))
    return {missing_step("backup", "backup-streams")};

  findings::Findings found;
  PlannedAccess access(input);
  std::uint64_t bytes = 0;
  for (const auto& [key, stream] : streams_in(input.now)) {
    add_if_unreadable(found, access, stream);
    findings::append(found, backup::find_unsupported(stream, input.now));
    if (cluster::supports_backup(stream, input.now))
      bytes += stream.replicas.front().stream->state.bytes;
  }
  // A recorded snapshot may be checked on a different host from the one that runs the upgrade.
  if (input.poller) findings::append(found, check_backup_space(directory, bytes));
  return found;
}

findings::Findings check_backup_space(const std::filesystem::path& directory, std::uint64_t bytes) {
  if (const auto available = base::free_space(directory); available && *available > bytes)
    return {};
  return {
      kDiskFull.at("",
                   fmt::format("The backup needs about {} in {}, which is more than is available.",
                               base::format_bytes(bytes),
                               directory.string()),
                   "Free disk space, or choose a different directory.")};
}

findings::Findings check_content_verification(const Input& input) {
  if (!changes_a_member(input)) return {};
  const auto& patterns = input.plan.policy.jetstream.verify_content;
  if (!patterns.empty() && !playbook::has_effect(input.steps, playbook::Effect::reads_replicas))
    return {missing_step("verify_content", "verify-content")};

  findings::Findings found;
  PlannedAccess access(input);
  const auto streams = streams_in(input.now);
  for (const auto& [key, stream] : streams) {
    if (plan::matches_asset(patterns, stream.account, stream.stream))
      add_if_unreadable(found, access, stream);
  }

  for (const auto& pattern : patterns) {
    const bool matches = std::ranges::any_of(streams, [&](const auto& entry) {
      return plan::matches_asset({pattern}, entry.second.account, entry.second.stream);
    });
    if (!matches)
      found.push_back(kUnusedStreamPolicy.at("policy.jetstream.verify_content",
                                             "'" + pattern + "' matches no stream.",
                                             "Fix or remove the pattern."));
  }
  return found;
}

}  // namespace checks
