// SPDX-License-Identifier: Apache-2.0
#include "backup/restore.h"

#include "backup/archive_file.h"
#include "backup/cluster_access.h"
#include "backup/leftover.h"
#include "backup/restored_state.h"
#include "backup/transfers.h"
#include "base/log.h"
#include "base/text.h"
#include "base/wait.h"

#include <algorithm>
#include <limits>
#include <mutex>

namespace backup {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

// In operator mode, an account's name can change when it gets its first stream.
struct IgnoringAccountName {
  bool operator()(const StreamId& a, const StreamId& b) const {
    return std::tie(a.domain, a.account_id, a.name) < std::tie(b.domain, b.account_id, b.name);
  }
};

class Restorer {
 public:
  Restorer(const plan::Plan& plan, cluster::Poller& poller, const RestoreMarks& marks)
      : plan_(plan), poller_(poller), marks_(marks), access_(plan, poller) {}

  Result<Failures> run(const std::vector<PlannedStream>& streams) && {
    const cluster::Poller::ScalingGuard guard(poller_);
    const auto now = poller_.fetch(cluster::Freshness::health());
    for (const auto& [node, sample] : now.nodes) {
      if (sample.varz)
        max_payload_ = std::min(max_payload_, static_cast<std::size_t>(sample.varz->max_payload));
    }

    std::vector<Transfer> transfers;
    for (const auto& stream : streams) {
      if (stream.treatment == Treatment::verify) unverified_[stream.target()] = &stream;
      if (!stream.is_uploaded()) continue;
      // A mirror or source would otherwise find its origin only at its next retry.
      const bool has_origin =
          stream.config["mirror"].is_object() || stream.config["sources"].is_array();
      transfers.push_back({.bytes = stream.source->saved.state.bytes,
                           .run = [&](const OnProgress& progress) { transfer(stream, progress); },
                           .round = has_origin ? 1 : 0});
    }
    TRY(run_transfers("restoring", transfers));
    TRY(wait_for_replicas());
    return std::move(failures_);
  }

 private:
  void transfer(const PlannedStream& stream, const OnProgress& on_progress) {
    const auto restored = restore(stream, on_progress);
    const std::lock_guard lock(mutex_);
    if (restored) {
      unverified_[stream.target()] = &stream;
    } else {
      failures_[stream.target()] = restored.error().what;
    }
  }

  Result<void> restore(const PlannedStream& stream, const OnProgress& on_progress) {
    constexpr int kAttempts = 3;
    auto client = TRY(access_.client(stream.target()));
    if (stream.treatment == Treatment::recreate) TRY(remove_leftover(client, stream));
    for (int attempt = 1;; ++attempt) {
      TRY(marks_.begin_upload(stream));
      auto uploaded = upload_stream(client, stream, max_payload_, on_progress);
      if (uploaded) marks_.end_upload(stream);
      // Whatever has this name is then not from this upload.
      if (!uploaded && uploaded.error().code == ErrorCode::invalid) marks_.remove(stream);
      if (uploaded || uploaded.error().code != ErrorCode::timeout || attempt == kAttempts)
        return uploaded;
      // A stream's first election can pick a different server than the one that awaits the upload.
      base::log::info("restore of {}: {}", stream.target().path(), uploaded.error().what);
      if (!TRY(wait_until_gone(stream.target())) && !remove_leftover(client, stream))
        return uploaded;
    }
  }

  Result<void> check_leftover(const PlannedStream& stream) {
    const auto earlier = marks_.find(stream);
    if (earlier && earlier->upload_began &&
        is_unused_leftover(
            poller_.fetch(), stream.target(), *stream.source, *earlier->upload_began))
      return {};
    return Error(ErrorCode::refused, "its unfinished copy may be in use, and was kept");
  }

  // Takes away the leftover's subjects, so that no message can arrive between the last check and the
  // deletion. Gives them back if one has arrived before.
  Result<void> close_leftover(StreamClient& client, const PlannedStream& stream) {
    const auto config = client.fetch_config();
    const bool takes_messages =
        config && !(*config)["subjects"].items().empty() && !(*config)["sealed"].boolean();
    if (!takes_messages) return check_leftover(stream);

    auto fields = config->fields();
    std::erase_if(fields, [](const auto& field) {
      return field.first == "republish" || field.first == "subject_transform";
    });
    base::Json closed(std::move(fields));
    closed.set("subjects", std::vector{"_natsctl.leftover." + stream.target().name});
    auto result = client.update_config(closed);
    // On 2.15.4, the server that lost the upload awaits it again, and responds to nothing.
    if (result || result.error().code == ErrorCode::timeout) result = check_leftover(stream);
    if (result) return {};
    const base::CleanupScope cleanup;
    if (const auto reopened = client.update_config(*config); !reopened)
      return Error(
          ErrorCode::refused,
          "its unfinished copy was kept, but may have lost its subjects: " + reopened.error().what);
    return result;
  }

  Result<void> remove_leftover(StreamClient& client, const PlannedStream& stream) {
    TRY(check_leftover(stream));  // a client may have used it since the preview
    TRY(close_leftover(client, stream));
    // If no server runs the stream, none may respond.
    const auto deleted = client.delete_stream();
    if (TRY(wait_until_gone(stream.target()))) return {};
    return deleted ? Error(ErrorCode::timeout, "its unfinished copy is still there")
                   : deleted.error();
  }

  Result<bool> wait_until_gone(const StreamId& stream) {
    auto* api = TRY(access_.api(stream.domain));
    return base::wait_until({.timeout = kUploadExpiry}, [&] {
      const auto names = api->stream_names(stream.account_id);
      return names && !std::ranges::contains(*names, stream.name);
    });
  }

  // Verifies the streams that have caught up. Returns a number that grows with the others' progress.
  std::uint64_t verify_replicas(const cluster::Snapshot& now) {
    const auto groups = cluster::raft_groups(now);
    for (const auto& [id, planned] : unverified_)
      failures_[id] = "no server reports the stream";
    std::uint64_t progress = 0;
    for (const auto& [key, group] : groups) {
      const auto at = unverified_.find({group.domain, "", group.account_id(), group.stream});
      if (!group.consumer.empty() || at == unverified_.end()) continue;
      const auto& source = *at->second->source;
      for (const auto& replica : group.replicas)
        progress += std::min(replica.stream->state.last_seq, source.saved.state.last_seq);
      if (const auto checked = check_replicas(source, groups, group); !checked) {
        failures_[at->first] = checked.error().what;
        continue;
      }
      marks_.remove(*at->second);
      failures_.erase(at->first);
      unverified_.erase(at);
    }
    return progress;
  }

  Result<void> wait_for_replicas() {
    auto& clock = base::current_clock();
    auto last_change = clock.now();
    std::pair<std::size_t, std::uint64_t> previous;
    cluster::Freshness freshness;
    base::Wait wait{.interval = base::milliseconds(50)};
    const auto has_ended = [&] {
      const auto now = poller_.fetch(freshness);
      freshness = cluster::Freshness::paced(now);
      const auto copied = verify_replicas(now);
      if (const std::pair current(unverified_.size(), copied); current != previous) {
        previous = current;
        last_change = clock.now();
      }
      wait.progress = "waiting for the replicas of " + base::count_of(unverified_.size(), "stream");
      return unverified_.empty() || clock.now() - last_change > plan_.policy.gates.timeout;
    };
    TRY(base::wait_until(wait, has_ended));
    return {};
  }

  const plan::Plan& plan_;
  cluster::Poller& poller_;
  const RestoreMarks& marks_;
  ClusterAccess access_;
  std::size_t max_payload_ = std::numeric_limits<std::size_t>::max();

  std::mutex mutex_;  // protects the rest during the transfers
  std::map<StreamId, const PlannedStream*, IgnoringAccountName> unverified_;
  Failures failures_;
};

}  // namespace

Result<void> upload_stream(StreamClient& client,
                           const PlannedStream& stream,
                           std::size_t max_payload,
                           const OnProgress& on_progress) {
  const auto& source = *stream.source;
  const auto read_file = TRY(open_archive(source.archive));
  // Progress counts the bytes of the stream, which the archive has compressed.
  const auto expansion = static_cast<double>(source.saved.state.bytes) /
                         static_cast<double>(source.saved.archive_bytes);
  double done = 0;
  ReadChunk read_chunk = [&]() -> Result<std::span<char>> {
    const auto chunk = TRY(read_file());
    done += static_cast<double>(chunk.size()) * expansion;
    TRY(on_progress(static_cast<std::uint64_t>(std::min(done, 1e19))));
    return chunk;
  };
  std::optional<ArchiveInput> input;
  if (auto patches = stream.patches(); !patches.empty()) {
    input.emplace(read_chunk);
    read_chunk = read_with_patches(*input, std::move(patches));
  }

  const auto description = base::Json::object({{"config", stream.config}, {"state", source.state}});
  const auto state = TRY(client.upload(description, read_chunk, max_payload));
  return check_uploaded_state(source, state, base::wall_now());
}

Result<Failures> restore_streams(const plan::Plan& plan,
                                 cluster::Poller& poller,
                                 const std::vector<PlannedStream>& streams,
                                 const RestoreMarks& marks) {
  const auto lock = TRY(marks.lock());
  return Restorer(plan, poller, marks).run(streams);
}

}  // namespace backup
