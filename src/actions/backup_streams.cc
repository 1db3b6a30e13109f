// SPDX-License-Identifier: Apache-2.0
#include "actions/backup_streams.h"

#include "actions/action_factories.h"
#include "actions/common/manual_commands.h"
#include "actions/jetstream/replicas.h"
#include "backup/take_backup.h"
#include "backup/way_back.h"
#include "base/first_few.h"
#include "base/shell.h"
#include "base/text.h"
#include "cluster/restart_risks.h"

#include <algorithm>

#include <fmt/core.h>

// backup-streams: does what `natsctl backup` does, in DIR/RUN.
namespace actions {

namespace {

using base::Result;

constexpr std::size_t kMaxNamedStreams = 5;

// Leaves out the streams that the operator has accepted as unhealthy, and accepts that too.
findings::Acceptances skip_unhealthy_streams(backup::Inventory& inventory, const plan::Plan& plan) {
  std::erase_if(inventory.streams, [&](const backup::SourceStream& stream) {
    if (!plan.policy.accept.covers(cluster::kStreamUnhealthy.id, stream.id.path())) return false;
    inventory.left_out.push_back(
        backup::kBackupFailed.at(stream.id.path(), "The stream is unhealthy."));
    return true;
  });
  auto accepted = plan.policy.accept;
  for (const auto& finding : inventory.left_out) {
    if (accepted.covers(cluster::kStreamUnhealthy.id, finding.subject))
      accepted.add(findings::entry_for(finding));
  }
  return accepted;
}

void record_backup(Context& context,
                   const std::filesystem::path& root,
                   const std::string& contents) {
  context.run.record_findings(
      {backup::kBackupSaved.at(root.string(), "Backed up and verified " + contents + ".")});
}

Result<void> back_up_all_streams(Context& context) {
  const auto root = context.plan.policy.jetstream.backup / context.run_id;
  const auto now = TRY(poll_all_streams(context));
  auto inventory = TRY(backup::take_inventory(context.plan, context.poller, now));
  const auto accepted = skip_unhealthy_streams(inventory, context.plan);
  base::report_progress(fmt::format("backing up {}, {}",
                                    base::count_of(inventory.streams.size(), "stream"),
                                    base::format_bytes(inventory.bytes())));
  const auto manifest = TRY(backup::take_backup(context.plan, context.poller, {root, inventory}));
  TRY(findings::refusal(manifest.left_out, accepted));

  record_backup(context, root, backup::count_contents(manifest.streams));
  std::vector<std::string> omitted;
  for (const auto& finding : manifest.left_out)
    omitted.push_back(finding.subject);
  if (!omitted.empty())
    context.add_note("not backed up: " + base::first_few(omitted, kMaxNamedStreams));
  return {};
}

// The reader of a runbook chooses the directory, because the plan's may be on a different machine.
Lines backup_commands(const Manual& manual, const playbook::Step&) {
  return {R"(natsctl backup --dir "${BACKUP_DIR:-nats-backups}" )" +
          base::shell_word(manual.plan_file)};
}

}  // namespace

Result<void> back_up_stream(Context& context,
                            const cluster::RaftGroupView& stream,
                            const std::filesystem::path& root) {
  TRY(cluster::StreamAccess(context.plan, context.poller).check(stream));
  const auto source = backup::describe_source(stream, context.poller.cached());
  const backup::BackupRequest request{
      .root = root, .inventory = {.streams = {source}}, .selection = {.streams = {stream.path()}}};
  const auto manifest = TRY(backup::take_backup(context.plan, context.poller, request));
  if (std::ranges::contains(manifest.streams, source.id, &backup::SavedStream::id)) {
    record_backup(context, root, stream.path());
    return {};
  }
  return base::Error(base::ErrorCode::io,
                     manifest.left_out.empty() ? "the stream was deleted"
                                               : findings::to_line(manifest.left_out.back()));
}

Action backup_streams() {
  return {
      .name = "backup-streams", .apply = back_up_all_streams, .manual_commands = backup_commands};
}

}  // namespace actions
