// SPDX-License-Identifier: Apache-2.0
#include "backup/leftover.h"

#include "backup/restore_checks.h"
#include "cluster/raft_groups.h"

#include <algorithm>

namespace backup {

namespace {

using cluster::time_of_message;

// Covers the delay of the request, and the difference between the clocks of two servers.
constexpr auto kCreationTolerance = std::chrono::seconds(10);

bool has_only_archived_consumers(const nats::StreamDetail& replica,
                                 const ArchiveContents& archive) {
  return replica.state.consumer_count <= replica.consumer_detail.size() &&
         std::ranges::all_of(replica.consumer_detail, [&](const nats::ConsumerDetail& consumer) {
           const auto saved = archive.consumers.find(consumer.name);
           return saved != archive.consumers.end() &&
                  consumer.delivered.consumer_seq <= saved->second.delivered.consumer_seq &&
                  consumer.ack_floor.consumer_seq <= saved->second.ack_floor.consumer_seq;
         });
}

// A tar archive is unpacked at once. The copy keeps the original's time of creation, and may reach beyond
// the saved state.
bool is_unpacked_archive(const nats::StreamDetail& replica,
                         const OpenedStream& source,
                         base::WallTime began) {
  const auto& state = replica.state;
  const auto& saved = source.saved.state;
  if (source.saved.format != ArchiveFormat::tar || state.last_seq != source.contents.last_seq ||
      time_of_message(replica.created) >= began)
    return false;
  const auto last = time_of_message(state.last_ts);
  return state.messages == 0 ||
         (last < began && (last == time_of_message(saved.last_ts) ||
                           time_of_message(state.first_ts) == time_of_message(saved.first_ts)));
}

bool is_beginning_of_archive(const nats::StreamDetail& replica,
                             const OpenedStream& source,
                             base::WallTime began) {
  const auto& state = replica.state;
  const auto& saved = source.saved.state;
  if (std::chrono::abs(time_of_message(replica.created) - began) > kCreationTolerance) return false;
  if (state.messages == 0) return state.last_seq < std::max<std::uint64_t>(saved.first_seq, 1);
  const auto last = time_of_message(state.last_ts);
  return source.saved.format == ArchiveFormat::messages && state.last_seq <= saved.last_seq &&
         last != base::WallTime() && last <= time_of_message(saved.last_ts);
}

// `began` is by the clock of the replica's server.
bool is_unused_replica(const nats::StreamDetail& replica,
                       const OpenedStream& source,
                       base::WallTime began) {
  return has_only_archived_consumers(replica, source.contents) &&
         (is_beginning_of_archive(replica, source, began) ||
          is_unpacked_archive(replica, source, began));
}

}  // namespace

bool is_unused_leftover(const cluster::Snapshot& now,
                        const StreamId& stream,
                        const OpenedStream& source,
                        base::Time began) {
  const auto servers = servers_of_domain(now, stream.domain);
  for (const auto* server : servers) {
    const auto& jsz = server->jetstream->jsz;
    if (jsz.disabled || (jsz.meta_cluster && jsz.meta_cluster->cluster_size > std::ssize(servers)))
      return false;
    const base::WallTime began_there = jsz.now - (server->jetstream->taken - began);
    for (const auto& account : jsz.account_details) {
      if ((account.id.empty() ? account.name : account.id) != stream.account_id) continue;
      for (const auto& replica : account.stream_detail) {
        if (replica.name == stream.name && !is_unused_replica(replica, source, began_there))
          return false;
      }
    }
  }
  return !servers.empty();
}

}  // namespace backup
