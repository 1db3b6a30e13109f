// SPDX-License-Identifier: Apache-2.0
#include "backup/way_back.h"

#include "base/text.h"

namespace backup {

const findings::Kind kBackupSaved(
    {.id = "backup-saved",
     .severity = findings::Severity::note,
     .why = "`natsctl restore` can bring its streams back.",
     .explanation =
         "A run backs up all streams if the plan sets policy.jetstream.backup, and a "
         "repair backs up each stream that it rebuilds. natsctl never deletes a backup."});

std::vector<std::string> restore_arguments(const std::vector<std::string>& cluster,
                                           const std::filesystem::path& root,
                                           const std::vector<std::string>& streams) {
  std::vector<std::string> words = {"restore"};
  words.append_range(cluster);
  words.insert(words.end(), {"--from", root});
  if (!streams.empty()) words.push_back("--streams=" + base::join(streams, ","));
  return words;
}

rules::Versions versions_with_streams(const cluster::Snapshot& now) {
  rules::Versions versions;
  for (const auto& [node, sample] : now.nodes) {
    if (sample.varz && sample.jetstream && sample.jetstream->jsz.streams > 0)
      versions.insert(sample.varz->version);
  }
  return versions;
}

std::string describe_limits(const VersionChange& change) {
  const rules::Behavior new_archives("message-archives");
  auto older = change.from;
  std::erase_if(older, [&](const auto& version) { return !new_archives.is_missing_in(version); });

  std::vector<std::string> limits;
  if (!findings::with_id(change.findings, "no-rollback").empty())
    limits.emplace_back(change.has_begun ? "a rollback is impossible"
                                         : "a rollback will be impossible");
  if (new_archives.is_in(change.to) && !older.empty())
    limits.push_back(
        (change.has_begun ? "a backup of " + change.to : "a backup that is taken afterwards") +
        " cannot be restored on " + base::join({older.begin(), older.end()}, " or "));
  if (change.backs_up && new_archives.is_missing_in(change.to) &&
      new_archives.is_in_any(change.from))
    limits.push_back("this backup cannot be restored on " + change.to);
  if (!limits.empty() && !change.has_begun && !change.backs_up && !change.from.empty())
    limits.emplace_back("to take a backup now, run natsctl backup");
  return base::join(limits, "; ");
}

}  // namespace backup
