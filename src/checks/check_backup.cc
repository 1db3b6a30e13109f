// SPDX-License-Identifier: Apache-2.0
#include "base/files.h"
#include "checks/jetstream_checks.h"
#include "checks/stream_plan.h"

#include <algorithm>

#include <fmt/core.h>

// The checks of the two protections that read whole streams: the backup, and verify_content.
namespace checks {

namespace {

const findings::Kind kStreamUnreadable(
    {.id = "stream-unreadable",
     .severity = findings::Severity::error,
     .why = "The run cannot back up or verify the streams as the plan asks.",
     .explanation = "policy.jetstream.backup and policy.jetstream.verify_content read streams "
                    "through the JetStream API of their account. natsctl reaches the account of "
                    "its `auth`, or every account through a temporary node that gives access."});

const findings::Kind kBackupSpace(
    {.id = "backup-space",
     .severity = findings::Severity::error,
     .why = "The backup would fail before the first restart.",
     .explanation = "natsctl writes a snapshot of every stream to policy.jetstream.backup on "
                    "this host. It requires as much free space as the streams take before "
                    "compression."});

const findings::Kind kNotBackedUp(
    {.id = "not-backed-up",
     .severity = findings::Severity::note,
     .why = "The backup will lack this stream.",
     .explanation = "Servers before 2.15 cannot take a snapshot of a stream in memory."});

const findings::Kind kUnusedStreamPolicy(
    {.id = "unused-stream-policy",
     .severity = findings::Severity::note,
     .why = "The plan asks for a protection that the run will not give.",
     .explanation = "A key of policy.jetstream has an effect only if the playbook has its step, "
                    "and if its patterns match a stream. The built-in playbooks for upgrades "
                    "have the steps backup-streams and verify-content."});

void add_if_unreadable(findings::Findings& found,
                       PlannedAccess& access,
                       const cluster::RaftGroupView& stream) {
  if (const auto obstacle = access.obstacle(stream); !obstacle.empty())
    found.push_back(kStreamUnreadable.at(stream.path(), "It cannot be read: " + obstacle + "."));
}

findings::Finding missing_step(const std::string& key, const std::string& step) {
  return kUnusedStreamPolicy.at("policy.jetstream." + key,
                                "The playbook does not have the step " + step + ".",
                                "Add it to the playbook.");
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
    if (cluster::supports_backup(stream, input.now)) {
      bytes += stream.replicas.front().stream->state.bytes;
    } else {
      found.push_back(
          kNotBackedUp.at(stream.path(), "It is in memory, so it cannot be backed up."));
    }
  }
  const auto size =
      fmt::format("The backup takes about {} in {}", base::format_bytes(bytes), directory.string());
  const auto available = base::free_space(directory);
  // A recorded snapshot may be checked on another host than the upgrade runs on.
  if (input.poller && !(available && *available > bytes)) {
    found.push_back(kBackupSpace.at("",
                                    size + ", which is not available.",
                                    "Free disk space, or change policy.jetstream.backup."));
  }
  return found;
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
                                             "Correct or remove it."));
  }
  return found;
}

}  // namespace checks
