// SPDX-License-Identifier: Apache-2.0
#include "actions/backup_streams.h"

#include "actions/action_factories.h"
#include "actions/common/manual_commands.h"
#include "actions/jetstream/for_each_group.h"
#include "actions/jetstream/replicas.h"
#include "base/file_name.h"
#include "base/files.h"
#include "base/first_few.h"
#include "base/printable.h"
#include "base/s2_reader.h"
#include "base/shell.h"
#include "base/text.h"
#include "cluster/restart_risks.h"

#include <algorithm>
#include <atomic>
#include <fstream>

#include <fmt/core.h>

// backup-streams: writes DIR/RUN/ACCOUNT/STREAM/{stream.tar.s2,backup.json}, which `nats stream
// restore` reads. Source: nats-io/jsm.go snapshots.go.
namespace actions {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

constexpr std::size_t kMaxNamedStreams = 5;

// Reads and decompresses an S2 file.
class ArchiveReader {
 public:
  explicit ArchiveReader(const base::fs::path& file) : file_(file, std::ios::binary) {}

  Result<std::string> read(std::size_t size) {
    std::string bytes(size, '\0');
    for (std::span<char> room(bytes);;) {
      room = room.subspan(TRY(decoder_.read(input_, room)));
      if (room.empty()) return bytes;
      file_.read(buffer_.data(), std::ssize(buffer_));
      input_ = {buffer_.data(), static_cast<std::size_t>(file_.gcount())};
      if (input_.empty()) return Error(ErrorCode::protocol, "the archive is incomplete");
    }
  }

  Result<void> skip(std::uint64_t size) {
    while (size > 0)
      size -= TRY(read(std::min<std::uint64_t>(size, buffer_.size()))).size();
    return {};
  }

  Result<std::uint64_t> read_varint() {
    std::uint64_t value = 0;
    for (unsigned shift = 0; shift < 64; shift += 7) {
      const auto byte = static_cast<unsigned char>(TRY(read(1)).front());
      value |= std::uint64_t{byte & 0x7FU} << shift;
      if (byte < 0x80) return value;
    }
    return Error(ErrorCode::protocol, "invalid number in the archive");
  }

 private:
  std::ifstream file_;
  base::S2Reader decoder_;
  std::vector<char> buffer_ = std::vector<char>(64 * 1024);
  std::span<char> input_;  // the part of buffer_ that is not decoded yet
};

// `header`: the bytes that were already read.
Result<void> verify_tar_entries(ArchiveReader& archive, std::string header) {
  constexpr std::uint64_t kTarBlock = 512;
  constexpr std::size_t kSizeOffset = 124;
  bool has_config = false;
  for (;; header.clear()) {
    header += TRY(archive.read(kTarBlock - header.size()));
    const auto name = header.substr(0, header.find('\0'));
    const std::uint64_t size = std::strtoull(&header[kSizeOffset], nullptr, 8);
    if (name.empty()) break;
    if (name == "errors.txt") {
      const auto reason = TRY(archive.read(std::min(size, kTarBlock)));
      return Error(ErrorCode::protocol, "the server reports: " + reason);
    }
    has_config = has_config || name == "meta.inf";
    TRY(archive.skip((size + kTarBlock - 1) / kTarBlock * kTarBlock));
  }
  if (!has_config) return Error(ErrorCode::protocol, "the archive contains no stream");
  return archive.skip(kTarBlock);  // the second empty block
}

// The server writes an entry without a name after the last message.
Result<void> verify_message_entries(ArchiveReader& archive) {
  for (;;) {
    const auto name_size = TRY(archive.read_varint());
    TRY(archive.read_varint());  // time
    TRY(archive.read_varint());  // sequence
    const auto header_size = TRY(archive.read_varint());
    const auto payload_size = TRY(archive.read_varint());
    if (name_size == 0) return {};
    TRY(archive.skip(name_size + header_size + payload_size));
  }
}

Result<void> back_up_all_streams(Context& context) {
  const auto directory = context.plan.policy.jetstream.backup / context.run_id;
  const auto now = TRY(poll_all_streams(context));
  const auto groups = cluster::raft_groups(now);
  Groups selected;
  std::vector<std::string> omitted;
  for (const auto& [key, group] : groups) {
    if (!group.consumer.empty()) continue;
    if (cluster::supports_backup(group, now) && !cluster::is_known_unhealthy(context.plan, group)) {
      selected.push_back(&group);
    } else {
      omitted.push_back(key);
    }
  }

  std::atomic<std::size_t> streams = 0;
  const auto back_up = [&](const cluster::RaftGroupView& stream) -> Result<void> {
    auto done = back_up_stream(context, stream, directory);
    if (done) ++streams;
    if (done || is_deleted(context, stream)) return {};
    return std::move(done).error().in("cannot back up " + stream.name());
  };
  TRY(for_each_group(context, "backing up streams", selected, Concurrency::transfers, back_up));

  context.add_note(
      fmt::format("backed up and verified {}; to restore a stream, authenticate as a user of its "
                  "account, run nats stream rm STREAM if it still exists, then nats stream restore "
                  "{}/[DOMAIN/]ACCOUNT/STREAM",
                  base::count_of(streams, "stream"),
                  base::shell_word(directory.string())));
  if (!omitted.empty())
    context.add_note("not backed up (in-memory or unhealthy): " +
                     base::first_few(omitted, kMaxNamedStreams));
  return {};
}

}  // namespace

Result<base::fs::path> back_up_stream(Context& context,
                                      const cluster::RaftGroupView& stream,
                                      base::fs::path directory) {
  for (const auto& name : {stream.domain, stream.account, stream.stream})
    directory /= base::to_file_name(name);
  const auto data = directory / "stream.tar.s2";
  const auto metadata = directory / "backup.json";  // written last
  if (base::read_file(metadata) && verify_backup(data)) return directory;

  cluster::StreamAccess access(context.plan, context.poller);
  TRY(access.check(stream));
  TRY(base::create_directory(directory));
  TRY(base::write_file(data, "", base::FileMode::secret));
  auto file = TRY(base::AppendFile::open(data));

  std::uint64_t written = 0;
  const auto write = [&](std::string_view chunk) -> Result<void> {
    if (context.stop.stop_requested()) return Error(ErrorCode::canceled, "stopped on request");
    written += chunk.size();
    base::report_progress(stream.name() + ": " + base::format_bytes(written));
    return file.append(chunk);
  };
  auto* api = TRY(access.api(stream));
  const auto description = TRY(api->snapshot(stream, write, context.plan.policy.gates.timeout));

  TRY(verify_backup(data));
  TRY(base::write_file(metadata, description.dump_pretty(), base::FileMode::secret));
  return directory;
}

Result<void> verify_backup(const base::fs::path& file) {
  constexpr std::string_view kMessageArchive = "NATSARC1";
  ArchiveReader archive(file);
  const auto start = TRY(archive.read(kMessageArchive.size()));
  return start == kMessageArchive ? verify_message_entries(archive)
                                  : verify_tar_entries(archive, start);
}

Action backup_streams() {
  return {.name = "backup-streams",
          .apply = back_up_all_streams,
          .manual_commands = [](const Manual& manual, const playbook::Step&) {
            Lines lines;
            for (const auto& [key, group] : manual.groups) {
              // Encode the account name to prevent path traversal.
              const auto name = base::url_encode(group.account);
              const auto directory = manual.plan.policy.jetstream.backup / ("account-" + name);
              const auto line = fmt::format("nats account backup --check {}   # as a user of {}",
                                            base::shell_word(directory.string()),
                                            base::printable_line(group.account));
              if (lines.empty() || lines.back() != line) lines.push_back(line);
            }
            return lines;
          }};
}

}  // namespace actions
