// SPDX-License-Identifier: Apache-2.0
#include "backup/way_back.h"

#include "backup/backup_layout.h"
#include "base/shell.h"
#include "base/text.h"
#include "cluster/data_loss.h"
#include "cluster/restart_risks.h"

#include <algorithm>
#include <set>

namespace backup {

std::string restore_command(const plan::Plan& plan,
                            const fs::path& root,
                            const std::vector<std::string>& streams) {
  std::vector<std::string> words = {"natsctl", "restore", plan.file, "--from", root};
  if (!streams.empty()) words.push_back("--streams=" + base::join(streams, ","));
  return base::printed_command(std::move(words));
}

std::vector<std::string> describe_restores(const plan::Plan& plan,
                                           const std::vector<std::string>& risks) {
  std::set<std::string> open;  // paths of streams and consumers
  for (const auto& risk : risks) {
    for (const auto* kind : {&cluster::kDataLost, &cluster::kStoreNotPersistent}) {
      if (risk.starts_with(kind->id + ":")) open.insert(risk.substr(kind->id.size() + 1));
    }
  }
  if (open.empty() || plan.policy.jetstream.backup.empty()) return {};

  std::vector<std::string> sentences;
  for (const auto& root : find_backups(plan.policy.jetstream.backup)) {
    if (open.empty()) break;
    const auto manifest = read_manifest(root);
    if (!manifest || manifest->cluster != plan.cluster) continue;
    std::vector<std::string> streams;
    for (const auto& stream : manifest->streams) {
      auto count = open.erase(stream.id.path());
      for (const auto& [consumer, floor] : stream.ack_floors)
        count += open.erase(stream.id.path() + "/" + consumer);
      if (count > 0) streams.push_back(stream.id.path());
    }
    if (streams.empty()) continue;
    sentences.push_back("A backup has " + base::join(streams, ", ") +
                        ". Save any newer messages, delete what is left of the stream, and run `" +
                        restore_command(plan, root, streams) + "`.");
  }
  return sentences;
}

rules::Versions versions_with_streams(const cluster::Snapshot& now) {
  rules::Versions versions;
  for (const auto& [node, sample] : now.nodes) {
    if (sample.varz && sample.jetstream && sample.jetstream->jsz.streams > 0)
      versions.insert(sample.varz->version);
  }
  return versions;
}

WayBack describe_way_back(const plan::Plan& plan, const PlannedChange& change) {
  const rules::Behavior new_archives("message-archives");
  const auto running = base::join({change.running.begin(), change.running.end()}, " or ");
  WayBack way_back;
  if (change.backs_up)
    way_back.backup = "of every stream, in " + plan.policy.jetstream.backup.string();

  std::vector<std::string> limits;
  if (!findings::with_id(change.findings, "no-rollback").empty())
    limits.emplace_back("a rollback will be impossible");
  if (new_archives.is_in(change.target) && new_archives.is_missing_in_any(change.running))
    limits.push_back("a backup that is taken afterwards cannot be restored on " + running);
  if (change.backs_up && new_archives.is_missing_in(change.target) &&
      new_archives.is_in_any(change.running))
    limits.push_back("this backup cannot be restored on " + change.target);
  if (!limits.empty() && !change.backs_up && !change.running.empty())
    limits.emplace_back("to take a backup now, run natsctl backup");
  way_back.limits = base::join(limits, "; ");
  return way_back;
}

}  // namespace backup
