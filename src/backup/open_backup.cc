// SPDX-License-Identifier: Apache-2.0
#include "backup/open_backup.h"

#include "backup/archive_file.h"
#include "backup/backup_layout.h"
#include "backup/transfers.h"
#include "base/digest.h"
#include "base/text.h"
#include "nats/subject.h"

#include <algorithm>

#include <fmt/core.h>

namespace backup {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

const findings::Kind kBackupDamaged(
    {.id = "backup-damaged",
     .severity = findings::Severity::error,
     .why = "The stream cannot be restored from this backup.",
     .explanation =
         "Before it changes anything, natsctl compares the files of a backup with the checksums "
         "in its manifest, and reads each archive. It also refuses content that no backup needs, "
         "such as a file outside the stream's directory, or a consumer that delivers its messages "
         "to the JetStream API."});

const findings::Kind kBackupUnfinished(
    {.id = "backup-unfinished",
     .severity = findings::Severity::risk,
     .why = "Streams are missing from it.",
     .explanation = "The backup was interrupted, or is still being written. The streams that "
                    "natsctl lists are complete, and can be restored."});

const findings::Kind kNotInBackup(
    {.id = "not-in-backup",
     .severity = findings::Severity::note,
     .why = "It will not be restored.",
     .explanation = "The manifest lists what was left out when the backup was taken, and why."});

const findings::Kind kConsumerAhead(
    {.id = "saved-consumer-ahead",
     .severity = findings::Severity::risk,
     .why = "It would skip the first messages that are published after the restore.",
     .explanation = "A snapshot of the store's files has the state of the consumers from a later "
                    "moment than the messages. `natsctl backup` corrects that, but other backups "
                    "may have a consumer that has acked messages which are not in the archive."});

// The server would publish to these on behalf of whoever wrote the backup, with all permissions.
bool is_control_subject(const std::string& subject) {
  return std::ranges::any_of(
      std::array{"$JS.API.>", "$JS.*.API.>", "$JS.ACK.>", "$SYS.>"},
      [&](const char* control) { return nats::covers_subject(control, subject); });
}

Result<void> check_destinations(const OpenedStream& stream) {
  const auto refuse = [](const std::string& who, const std::string& subject) {
    return Error(ErrorCode::invalid,
                 fmt::format("{} would send requests to {}", who, base::quoted(subject)));
  };
  if (const auto subject = stream.config["republish"]["dest"].text(); is_control_subject(subject))
    return refuse("the stream", subject);
  for (const auto& [name, consumer] : stream.contents.consumers) {
    if (is_control_subject(consumer.deliver_subject))
      return refuse("consumer " + name, consumer.deliver_subject);
  }
  return {};
}

// Reads the two files in `directory`. `saved` has no checksums if there is no manifest.
Result<OpenedStream> read_stream_files(const fs::path& directory,
                                       const SavedStream& saved,
                                       const OnProgress& on_progress) {
  const auto text = TRY(read_json_text(directory / kDescriptionFile));
  const bool has_checksums = !saved.archive_sha256.empty();
  if (has_checksums && base::sha256(text) != saved.description_sha256)
    return Error(ErrorCode::invalid, "backup.json does not have the checksum in the manifest");
  const auto description = base::Json::parse(text);
  if (!description || (*description)["config"]["name"].text() != saved.id.name ||
      !is_valid_name(saved.id.name) || !(*description)["state"].is_object() ||
      !has_plain_keys(*description))
    return Error(ErrorCode::invalid, "backup.json does not describe this stream");

  OpenedStream stream{.saved = saved,
                      .archive = find_archive(directory),
                      .config = (*description)["config"],
                      .state = (*description)["state"]};
  ArchiveInput input(TRY(open_archive(stream.archive)), on_progress);
  const Scan scan{.stream = saved.id.name,
                  .state = parse_state(stream.state),
                  .checks_messages = !has_checksums};
  stream.contents = TRY(scan_archive(input, scan));
  std::string().swap(stream.contents.end_of_entries.plain);  // frees up to a megabyte
  TRY(check_destinations(stream));
  return stream;
}

// Derives what a manifest would have said.
Result<OpenedStream> open_unlisted_stream(const UnlistedStream& found,
                                          const OnProgress& on_progress) {
  auto stream = TRY(read_stream_files(found.directory, {.id = found.id}, on_progress));
  const auto& contents = stream.contents;
  auto& saved = stream.saved;
  saved.format = contents.format;
  saved.state = parse_state(stream.state);
  saved.ack_floors = durable_ack_floors(contents);
  saved.archive_bytes = contents.checksum.bytes;
  saved.archive_sha256 = contents.checksum.digest.hex();
  // What a busy stream has removed during a tar snapshot is unknown.
  if (contents.format == ArchiveFormat::messages || contents.last_seq == saved.state.last_seq)
    saved.messages = std::min(contents.messages, saved.state.messages);
  return stream;
}

findings::Findings find_consumers_ahead(const OpenedStream& stream) {
  findings::Findings found;
  for (const auto& [name, consumer] : stream.contents.consumers) {
    if (consumer.is_durable && consumer.delivered.stream_seq > stream.contents.last_seq)
      found.push_back(kConsumerAhead.at(stream.saved.id.path() + "/" + name,
                                        "The consumer is ahead of the last message in the archive.",
                                        "Recreate it after the restore."));
  }
  return found;
}

findings::Findings describe_gaps(const Manifest& manifest, const Selection& selection) {
  findings::Findings found;
  if (!manifest.is_finished)
    found.push_back(
        kBackupUnfinished.at("", "The backup has not finished.", "Use a different backup."));
  if (!selection.accounts.empty() || !selection.streams.empty()) return found;
  for (const auto& finding : manifest.left_out)
    found.push_back(kNotInBackup.at(finding.subject, finding.what));
  return found;
}

// A stream that has yet to be read.
struct Candidate {
  StreamId id;
  std::uint64_t bytes = 0;
  std::function<Result<OpenedStream>(const OnProgress&)> open;
};

Result<std::vector<Candidate>> list_candidates(OpenedBackup& backup, const Selection& selection) {
  std::vector<Candidate> candidates;
  auto manifest = read_manifest(backup.root);
  if (manifest) {
    backup.manifest = *std::move(manifest);
    backup.findings = describe_gaps(*backup.manifest, selection);
    for (const auto& saved : backup.manifest->streams)
      candidates.push_back({saved.id,
                            saved.state.bytes,
                            std::bind_front(open_stream, backup.root, std::cref(saved))});
    return candidates;
  }
  if (manifest.error().code != ErrorCode::not_found)
    return Error(ErrorCode::invalid, manifest.error().what);
  const auto unlisted = TRY(find_unlisted_streams(backup.root));
  for (const auto& found : unlisted)
    candidates.push_back({found.id, found.bytes, std::bind_front(open_unlisted_stream, found)});
  return candidates;
}

}  // namespace

Result<OpenedStream> open_stream(const fs::path& root,
                                 const SavedStream& saved,
                                 const OnProgress& on_progress) {
  auto stream = TRY(read_stream_files(saved.id.directory_in(root), saved, on_progress));
  const auto& contents = stream.contents;
  if (contents.checksum.digest.hex() != saved.archive_sha256 ||
      contents.checksum.bytes != saved.archive_bytes)
    return Error(ErrorCode::invalid, "the archive does not have the checksum in the manifest");
  if (contents.format != saved.format || contents.messages < saved.messages ||
      parse_state(stream.state) != saved.state || durable_ack_floors(contents) != saved.ack_floors)
    return Error(ErrorCode::invalid, "the archive does not contain what the manifest lists");
  return stream;
}

Result<OpenedBackup> open_backup(const fs::path& root, const Selection& selection) {
  OpenedBackup backup{.root = root};
  auto candidates = TRY(list_candidates(backup, selection));
  std::vector<StreamId> all;
  for (const auto& candidate : candidates)
    all.push_back(candidate.id);
  TRY(selection.check(all, "the backup"));
  std::erase_if(candidates, [&](const auto& one) { return !selection.covers(one.id); });

  std::vector<Result<OpenedStream>> results(candidates.size(), OpenedStream());
  std::vector<Transfer> checks;
  for (std::size_t at = 0; at < candidates.size(); ++at)
    checks.push_back({.bytes = candidates[at].bytes, .run = [&, at](const OnProgress& on_progress) {
                        results[at] = candidates[at].open(on_progress);
                      }});
  TRY(run_transfers("checking the backup", checks));

  for (std::size_t at = 0; at < candidates.size(); ++at) {
    if (results[at]) {
      findings::append(backup.findings, find_consumers_ahead(*results[at]));
      backup.streams.push_back(*std::move(results[at]));
    } else {
      backup.findings.push_back(
          kBackupDamaged.at(candidates[at].id.path(),
                            "Its files fail the check: " + results[at].error().what + ".",
                            "Use a different backup, or select the other streams with --streams."));
    }
  }
  return backup;
}

}  // namespace backup
