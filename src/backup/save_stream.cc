// SPDX-License-Identifier: Apache-2.0
#include "backup/save_stream.h"

#include "backup/archive_file.h"
#include "backup/comparison.h"
#include "base/digest.h"
#include "base/files.h"
#include "base/first_few.h"
#include "base/log.h"
#include "base/tar.h"
#include "base/wait.h"

namespace backup {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

// Takes one snapshot, and compares it with the stream.
class SnapshotAttempt {
 public:
  SnapshotAttempt(StreamClient& client, const SourceStream& source, const fs::path& directory)
      : client_(client), source_(source), directory_(directory), file_(directory / kArchiveFile) {}

  Result<SaveResult> run(const OnProgress& on_progress) {
    const auto consumers_before = TRY(client_.list_consumers());
    if (source_.replaces_messages)
      TRY(client_.list_subjects([&](const std::string& subject) { subjects_.expect(subject); }));
    subjects_.begin_checking();

    TRY(create_private_directory(directory_));
    TRY(file_.open());
    TRY(client_.download([&](const base::Json& description, const ReadChunk& read_chunk) {
      description_ = description;
      return receive(read_chunk, on_progress);
    }));

    const auto state = parse_state(description_["state"]);
    const auto messages = TRY(compare_messages(contents_, state, TRY(client_.fetch_state())));
    TRY(compare_subjects());
    const auto consumers = TRY(compare_consumers(contents_, source_.id.name, consumers_before));
    if (!consumers.added_entries.empty()) TRY(append_entries(consumers.added_entries));

    const auto description = description_.dump_pretty();
    TRY(file_.commit());
    if (auto written =
            base::write_file(directory_ / kDescriptionFile, description, base::FileMode::secret);
        !written)
      return Error(ErrorCode::io, written.error().what);  // not_found would mean a deleted stream
    return SaveResult{.stream = {.id = source_.id,
                                 .format = contents_.format,
                                 .version = source_.version,
                                 .state = state,
                                 .messages = messages,
                                 .ack_floors = durable_ack_floors(contents_),
                                 .archive_bytes = contents_.checksum.bytes,
                                 .archive_sha256 = contents_.checksum.digest.hex(),
                                 .description_sha256 = base::sha256(description)},
                      .left_out = describe_left_out(consumers)};
  }

 private:
  Result<void> receive(const ReadChunk& read_chunk, const OnProgress& on_progress) {
    const auto read_and_write = [&]() -> Result<std::span<char>> {
      const auto chunk = TRY(read_chunk());
      TRY(file_.append(std::string_view(chunk)));
      return chunk;
    };
    ArchiveInput input(read_and_write, on_progress);
    Scan scan{.stream = source_.id.name, .state = parse_state(description_["state"])};
    if (source_.replaces_messages)
      scan.on_subject = [&](std::string_view subject) { subjects_.check_off(subject); };
    contents_ = TRY(scan_archive(input, scan));
    return {};
  }

  // A subject that has expired or was purged meanwhile may be missing.
  Result<void> compare_subjects() {
    constexpr std::size_t kMaxNames = 3;
    if (!subjects_.has_open_subjects()) return {};
    std::vector<std::string> names;
    std::size_t missing = 0;
    TRY(client_.list_subjects([&](const std::string& subject) {
      if (subjects_.is_open(subject) && ++missing <= kMaxNames) names.push_back(subject);
    }));
    if (missing == 0) return {};
    return Error(ErrorCode::protocol,
                 "the archive is missing keys that were updated during the snapshot (" +
                     base::first_few(names, kMaxNames, missing) + ")");
  }

  Result<void> append_entries(const std::string& entries) {
    const auto& [kept, plain] = contents_.end_of_entries;
    const auto frames = to_s2_frames(plain + entries + base::end_of_tar());
    contents_.checksum = kept;
    contents_.checksum.add(frames);
    TRY(file_.truncate(kept.bytes));
    return file_.append(frames);
  }

  findings::Findings describe_left_out(const ConsumerComparison& consumers) const {
    const auto prefix = source_.id.path() + "/";
    findings::Findings found;
    for (const auto& name : consumers.in_memory)
      found.push_back(memory_consumer_finding(prefix + name));
    for (const auto& name : consumers.silent)
      found.push_back(kBackupFailed.at(
          prefix + name, "The consumer does not respond.", "Start its server, or delete it."));
    return found;
  }

  StreamClient& client_;
  const SourceStream& source_;
  const fs::path& directory_;
  ArchiveWriter file_;
  SubjectChecklist subjects_;
  base::Json description_;
  ArchiveContents contents_;
};

}  // namespace

Result<SaveResult> save_stream(StreamClient& client,
                               const SourceStream& source,
                               const fs::path& root,
                               const OnProgress& on_progress) {
  // Long enough for an election, and for the server to drop a snapshot that was abandoned.
  constexpr auto kRetryTime = std::chrono::seconds(12);
  constexpr int kMinAttempts = 3;
  const auto directory = source.id.directory_in(root);
  const auto deadline = base::current_clock().now() + kRetryTime;

  Result<SaveResult> result = Error(ErrorCode::canceled, "canceled");
  int attempts = 0;
  const auto is_final = [&] {
    result = SnapshotAttempt(client, source, directory).run(on_progress);
    if (result) return true;
    const auto code = result.error().code;
    base::log::info("backup of {}: {}", source.id.path(), result.error().what);
    return code == ErrorCode::not_found || code == ErrorCode::canceled || code == ErrorCode::io ||
           (++attempts >= kMinAttempts && base::current_clock().now() > deadline);
  };
  TRY(base::wait_until({}, is_final));
  if (!result) ::rmdir(directory.c_str());
  return result;
}

}  // namespace backup
