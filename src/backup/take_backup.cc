// SPDX-License-Identifier: Apache-2.0
#include "backup/take_backup.h"

#include "backup/archive_file.h"
#include "backup/cluster_access.h"
#include "backup/open_backup.h"
#include "backup/save_stream.h"
#include "backup/transfers.h"
#include "base/build_info.h"
#include "base/text.h"
#include "base/wait.h"

#include <algorithm>
#include <mutex>

namespace backup {

namespace {

using base::ErrorCode;
using base::Result;

// Collects the results of the transfers in the manifest. Thread-safe.
class ManifestWriter {
 public:
  ManifestWriter(fs::path root, Manifest manifest)
      : root_(std::move(root)), manifest_(std::move(manifest)) {}

  void add(SaveResult result) {
    const std::lock_guard lock(mutex_);
    manifest_.streams.push_back(std::move(result.stream));
    findings::append(manifest_.left_out, std::move(result.left_out));
  }

  void leave_out(findings::Finding finding) {
    const std::lock_guard lock(mutex_);
    manifest_.left_out.push_back(std::move(finding));
  }

  // Saves the progress, so that an interrupted backup can be continued or restored. Call it from one
  // thread only.
  Result<void> write_if_due() {
    constexpr auto kInterval = std::chrono::seconds(5);
    const auto now = base::current_clock().now();
    if (written_ && now < *written_ + kInterval) return {};
    written_ = now;
    TRY(write(false));
    return {};
  }

  Result<Manifest> write(bool is_finished) {
    std::unique_lock lock(mutex_);
    auto manifest = manifest_;
    lock.unlock();
    manifest.is_finished = is_finished;
    std::ranges::sort(manifest.streams, {}, &SavedStream::id);
    TRY(write_manifest(root_, manifest));
    return manifest;
  }

 private:
  const fs::path root_;
  std::optional<base::Time> written_;
  std::mutex mutex_;
  Manifest manifest_;
};

// Adds the streams of an earlier attempt whose files are intact. One that is missing a consumer is
// taken again if it is requested again, since that consumer may respond by now.
Result<void> keep_earlier_streams(Manifest& manifest, const BackupRequest& request) {
  const auto earlier = read_manifest(request.root);
  if (!earlier && earlier.error().code == ErrorCode::not_found) return {};
  if (!earlier) return earlier.error();
  manifest.started = earlier->started;

  std::mutex mutex;
  const auto keep_if_intact = [&](const SavedStream& stream, const OnProgress& on_progress) {
    auto consumers = earlier->left_out;
    std::erase_if(consumers, [&](const auto& finding) {
      return !finding.subject.starts_with(stream.id.path() + "/");
    });
    const auto& requested = request.inventory.streams;
    if (!consumers.empty() && std::ranges::contains(requested, stream.id, &SourceStream::id))
      return;
    if (!open_stream(request.root, stream, on_progress)) return;
    const std::lock_guard lock(mutex);
    manifest.streams.push_back(stream);
    for (const auto& finding : consumers) {
      const auto& kind = finding.id == kNotBackedUp.id ? kNotBackedUp : kBackupFailed;
      manifest.left_out.push_back(kind.at(finding.subject, finding.what));
    }
  };
  std::vector<Transfer> checks;
  for (const auto& stream : earlier->streams)
    checks.push_back({.bytes = stream.state.bytes, .run = std::bind_front(keep_if_intact, stream)});
  return run_transfers("checking the earlier backup", checks);
}

Result<Manifest> begin_manifest(const plan::Plan& plan,
                                const cluster::Snapshot& now,
                                const BackupRequest& request) {
  Manifest manifest{.natsctl = std::string(base::kNatsctlVersion),
                    .cluster = plan.cluster,
                    .started = base::wall_now(),
                    .selection = request.selection};
  for (const auto& [node, sample] : now.nodes) {
    if (sample.jetstream && sample.varz) manifest.servers[node] = sample.varz->version;
  }
  TRY(keep_earlier_streams(manifest, request));
  for (const auto& finding : request.inventory.left_out) {
    const auto is_its_subject = [&](const auto& kept) { return kept.id.path() == finding.subject; };
    if (std::ranges::none_of(manifest.streams, is_its_subject))
      manifest.left_out.push_back(finding);
  }
  return manifest;
}

}  // namespace

Result<Manifest> take_backup(const plan::Plan& plan,
                             const cluster::Poller& poller,
                             const BackupRequest& request) {
  TRY(create_private_directory(request.root));
  const auto begun = TRY(begin_manifest(plan, poller.cached(), request));
  ManifestWriter manifest(request.root, begun);
  // Without a manifest, an interrupted backup would pass for a complete one of an older natsctl.
  TRY(manifest.write_if_due());

  ClusterAccess access(plan, poller);
  const auto save = [&](const SourceStream& source, const OnProgress& on_progress) {
    auto client = access.client(source.id);
    auto saved = client ? save_stream(*client, source, request.root, on_progress)
                        : Result<SaveResult>(client.error());
    if (saved) return manifest.add(*std::move(saved));
    const auto& error = saved.error();
    const bool is_deleted = client && error.code == ErrorCode::not_found;
    if (!is_deleted && error.code != ErrorCode::canceled)
      manifest.leave_out(
          kBackupFailed.at(source.id.path(), "Its snapshot failed: " + error.what + "."));
  };

  std::vector<Transfer> transfers;
  for (const auto& source : request.inventory.streams) {
    if (std::ranges::contains(begun.streams, source.id, &SavedStream::id)) continue;
    // A mirror that is ahead of its restored origin would skip the origin's next messages.
    transfers.push_back({.bytes = source.bytes,
                         .run = [&](const OnProgress& on_progress) { save(source, on_progress); },
                         .round = source.has_origin ? 0 : 1});
  }
  const auto done = run_transfers("backing up", transfers, [&] { return manifest.write_if_due(); });
  auto written = manifest.write(static_cast<bool>(done));
  if (!done) return done.error();
  return written;
}

std::string count_contents(const std::vector<SavedStream>& streams) {
  std::size_t consumers = 0;
  for (const auto& stream : streams)
    consumers += stream.ack_floors.size();
  return base::count_of(streams.size(), "stream") + " and " + base::count_of(consumers, "consumer");
}

}  // namespace backup
