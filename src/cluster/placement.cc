// SPDX-License-Identifier: Apache-2.0
#include "cluster/placement.h"

#include "base/text.h"

#include <algorithm>

#include <fmt/core.h>

namespace cluster {

namespace {

// Source: nats-server server/jetstream_cluster.go, jsExcludePlacement.
constexpr const char* kTagWithoutStreams = "!jetstream";

// Returns the bytes that the servers count for a replica when they place it.
std::uint64_t reserved_bytes(const nats::StreamSettings& stream) {
  return static_cast<std::uint64_t>(std::max<std::int64_t>(stream.max_bytes, 0));
}

std::uint64_t total_reserved_bytes(const nats::Jsz& jsz, const std::string& storage) {
  std::uint64_t bytes = 0;
  for (const auto& account : jsz.account_details) {
    for (const auto& stream : account.stream_detail)
      bytes += stream.config.storage == storage ? reserved_bytes(stream.config) : 0;
  }
  return bytes;
}

bool keeps_its_replica(const std::string& holder, const ReplicaRequest& request) {
  return holder != request.leaving && (request.source.empty() || holder == request.source);
}

const nats::StreamDetail& stream_detail_of(const RaftGroupView& group) {
  return *group.replicas.front().stream;
}

}  // namespace

bool reports_limits(const Sample& sample) {
  return sample.varz && sample.varz->jetstream.find("limits") != nullptr;
}

Placement::Placement(const plan::Plan& plan, const Snapshot& now, GroupLimits limits)
    : plan_(plan), now_(now), limits_(std::move(limits)) {
  for (const auto& [key, group] : raft_groups(now)) {
    if (!group.consumer.empty()) continue;
    room_for(group).reserved_by_account[group.account] +=
        reserved_bytes(stream_detail_of(group).config) *
        static_cast<std::uint64_t>(group.expected_replicas());
  }
}

std::string Placement::reserve(const RaftGroupView& group, const ReplicaRequest& request) {
  Servers holders;
  const bool is_stream = group.consumer.empty();
  for (const auto& replica : group.replicas) {
    if (keeps_its_replica(replica.node, request)) holders.push_back(&now_.nodes.at(replica.node));
  }
  const auto added = request.count - group.expected_replicas() + (request.leaving.empty() ? 0 : 1);
  const auto targets = find_eligible_servers(group, request);
  if (is_stream &&
      std::ssize(targets) < std::max(added, request.count - static_cast<int>(holders.size()))) {
    return request.successor.empty() || group.replica_on(request.successor)
               ? fmt::format(
                     "fewer than {} JetStream servers in the cluster match the placement rules",
                     request.count)
               : request.successor + " is missing the stream's placement tags";
  }

  // Only replicated groups count as Raft groups, so scaling up an R1 group also adds one on its
  // current server.
  auto growing = request.count > 1 && added > 0 ? targets : Servers();
  if (request.count > 1 && group.expected_replicas() == 1)
    growing.insert(growing.end(), holders.begin(), holders.end());
  const auto& consumers = stream_detail_of(group).consumer_detail;
  const auto follows = [](const auto& consumer) { return consumer.config.num_replicas == 0; };
  const std::int64_t groups = 1 + (is_stream ? std::ranges::count_if(consumers, follows) : 0);

  auto obstacle = check_raft_groups(growing, groups);
  holders.insert(holders.end(), targets.begin(), targets.end());
  if (is_stream && obstacle.empty()) obstacle = check_zones(group, request, holders);
  if (is_stream && added > 0) {
    if (obstacle.empty()) obstacle = check_space(group, targets);
    if (obstacle.empty()) obstacle = check_account(group, request, added);
    if (obstacle.empty()) obstacle = reserve_max_bytes(group, targets, added);
  }
  if (!obstacle.empty()) return obstacle;

  for (const auto* server : growing)
    added_groups_[server->node] += groups;
  if (!is_stream || added <= 0) return {};
  auto& room = room_for(group);
  const auto& detail = stream_detail_of(group);
  for (const auto* server : targets)
    room.added_by_server[server->node] += detail.state.bytes;
  if (!request.leaving.empty()) return {};  // a move frees the old replica's storage
  room.added_by_account[group.account] += detail.state.bytes * static_cast<std::uint64_t>(added);
  room.reserved_by_account[group.account] +=
      reserved_bytes(detail.config) * static_cast<std::uint64_t>(added);
  return {};
}

Placement::Servers Placement::find_eligible_servers(const RaftGroupView& group,
                                                    const ReplicaRequest& request) const {
  const auto& cluster = plan_.cluster_of(group.replicas.front().node);
  const bool is_for_successor = !request.successor.empty() && !group.replica_on(request.successor);
  Servers targets;
  for (const auto& [node, sample] : now_.nodes) {
    const bool is_free =
        !group.replica_on(node) || (node != request.leaving && !keeps_its_replica(node, request));
    if (sample.jetstream && is_clustered(sample) && is_free && plan_.cluster_of(node) == cluster &&
        (!is_for_successor || node == request.successor) &&
        has_placement_tags(sample, stream_detail_of(group).config))
      targets.push_back(&sample);
  }
  return targets;
}

bool has_placement_tags(const Sample& sample, const nats::StreamSettings& stream) {
  const auto& tags = sample.varz->tags;
  return !std::ranges::contains(tags, kTagWithoutStreams) &&
         std::ranges::all_of(stream.placement["tags"].texts(), [&](const std::string& tag) {
           return std::ranges::contains(tags, base::lower(tag));
         });
}

std::string check_unique_tag(const nats::JetStreamConfig& config,
                             const nats::StreamSettings& stream,
                             std::vector<const Sample*> servers,
                             int count) {
  const auto prefix = base::lower(config.unique_tag);
  const auto has_prefix = [&](const std::string& tag) { return tag.starts_with(prefix); };
  if (prefix.empty() || std::ranges::any_of(stream.placement["tags"].texts(), has_prefix))
    return {};

  std::erase_if(servers, [](const Sample* server) { return !server->varz; });
  std::set<std::string> zones;
  for (const auto* server : servers) {
    const auto& tags = server->varz->tags;
    if (const auto zone = std::ranges::find_if(tags, has_prefix); zone != tags.end())
      zones.insert(*zone);
  }
  if (std::ssize(zones) >= count) return {};
  return fmt::format("unique_tag needs {} servers with different '{}' tags", count, prefix);
}

std::string Placement::check_zones(const RaftGroupView& group,
                                   const ReplicaRequest& request,
                                   Servers servers) const {
  return check_unique_tag(group.replicas.front().sample->jsz.config,
                          stream_detail_of(group).config,
                          std::move(servers),
                          request.count);
}

// Checks max_ha_assets. Before 2.15.1, a server at that limit rejects a new group, and its /healthz
// fails from then on. Source: nats-server issue 6729, and commit 2256b8179.
std::string Placement::check_raft_groups(const Servers& servers, std::int64_t added) {
  for (const auto* server : servers) {
    if (!server->varz) continue;
    const auto& jetstream = server->varz->jetstream;
    auto limit = jetstream["limits"]["max_ha_assets"].integer();
    if (const auto configured = limits_.find(server->node); configured != limits_.end()) {
      if (!configured->second)
        return fmt::format("the max_ha_assets of {} is unknown without its config", server->node);
      limit = *configured->second;
    }
    const auto used = jetstream["stats"]["ha_assets"].integer() + added_groups_[server->node];
    if (limit > 0 && used + added > limit)
      return fmt::format("{} would exceed its max_ha_assets of {}", server->node, limit);
  }
  return {};
}

std::string Placement::check_space(const RaftGroupView& stream, const Servers& targets) {
  const bool in_memory = stream.is_in_memory();
  for (const auto* server : targets) {
    const auto& jsz = server->jetstream->jsz;
    const auto needed = (in_memory ? jsz.memory : jsz.storage) +
                        room_for(stream).added_by_server[server->node] +
                        stream_detail_of(stream).state.bytes;
    if (!fits_limit(needed, in_memory ? jsz.config.max_memory : jsz.config.max_storage))
      return fmt::format(
          "not enough JetStream {} on {}", in_memory ? "memory" : "disk space", server->node);
  }
  return {};
}

// Checks the account's storage limit. Servers let a stream reserve more than that limit, and then
// reject all other changes to the account's streams (observed on 2.10.27).
std::string Placement::check_account(const RaftGroupView& stream,
                                     const ReplicaRequest& request,
                                     int added) {
  const bool in_memory = stream.is_in_memory();
  const auto& detail = stream_detail_of(stream);
  auto& room = room_for(stream);
  const auto count = static_cast<std::uint64_t>(added);
  const auto bytes = room.added_by_account[stream.account] + detail.state.bytes * count;
  // Reservations depend on the replica count, which a move does not change.
  const auto reserves =
      reserved_bytes(detail.config) *
      static_cast<std::uint64_t>(std::max(0, request.count - stream.expected_replicas()));

  for (const auto& account : stream.replicas.front().sample->jsz.account_details) {
    // 0: the account has tiers, whose limits only the JetStream API reports.
    const auto limit = in_memory ? account.reserved_memory : account.reserved_storage;
    if (account.name != stream.account || limit == 0) continue;
    if (!fits_limit((in_memory ? account.memory : account.storage) + bytes, limit) ||
        (reserves > 0 && room.reserved_by_account[stream.account] + reserves > limit))
      return fmt::format("adding replicas would exceed the account's limit of {}",
                         base::format_bytes(limit));
  }
  return {};
}

// A server accepts a replica only if it has enough unreserved storage for the stream's max_bytes.
std::string Placement::reserve_max_bytes(const RaftGroupView& stream, Servers targets, int added) {
  const auto& config = stream_detail_of(stream).config;
  const auto bytes = reserved_bytes(config);
  if (bytes == 0) return {};

  const bool in_memory = stream.is_in_memory();
  auto& reserved = room_for(stream).reserved_by_server;
  std::erase_if(targets, [&](const Sample* server) {
    const auto& jsz = server->jetstream->jsz;
    if (!reserved.contains(server->node))
      reserved[server->node] = total_reserved_bytes(jsz, config.storage);
    const auto taken = std::max(reserved[server->node], in_memory ? jsz.memory : jsz.storage);
    return taken + bytes > (in_memory ? jsz.config.max_memory : jsz.config.max_storage);
  });
  if (std::ssize(targets) < added)
    return fmt::format("too few servers can reserve the configured max_bytes of {}",
                       base::format_bytes(bytes));

  std::ranges::sort(targets, {}, [&](const Sample* server) { return reserved[server->node]; });
  targets.resize(static_cast<std::size_t>(added));
  for (const auto* server : targets)
    reserved[server->node] += bytes;
  return {};
}

bool fits_limit(std::uint64_t bytes, std::uint64_t limit) {
  return bytes < limit - limit / 10;
}

}  // namespace cluster
