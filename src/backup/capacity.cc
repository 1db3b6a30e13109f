// SPDX-License-Identifier: Apache-2.0
#include "backup/capacity.h"

#include "backup/restore_checks.h"
#include "base/text.h"
#include "cluster/placement.h"

#include <algorithm>

#include <fmt/core.h>

namespace backup {

namespace {

bool is_in_memory(const PlannedStream& stream) {
  return stream.config["storage"].text() == "memory";
}

// A stream with max_bytes reserves that much, however little it holds.
std::uint64_t claimed_bytes(std::uint64_t bytes, std::int64_t max_bytes) {
  return std::max(bytes, static_cast<std::uint64_t>(std::max<std::int64_t>(max_bytes, 0)));
}

// The partial copy of an interrupted restore makes room.
std::uint64_t added_bytes(const PlannedStream& stream) {
  const auto& saved = stream.source->saved;
  const auto max_bytes = stream.config["max_bytes"].integer();
  const auto needed = claimed_bytes(saved.state.bytes, max_bytes);
  if (stream.treatment != Treatment::recreate) return needed;
  const auto& partial = stream.account->streams.at(saved.id.name).state;
  return needed - std::min(needed, partial ? claimed_bytes(partial->bytes, max_bytes) : 0);
}

bool exceeds(std::uint64_t amount, const base::Json& limit) {
  return limit.integer() > 0 && std::cmp_greater(amount, limit.integer());
}

std::string check_stream_limits(const PlannedStream& stream, const base::Json& limits) {
  const auto max_bytes = claimed_bytes(0, stream.config["max_bytes"].integer());
  if (max_bytes == 0 && limits["max_bytes_required"].boolean())
    return "The account requires max_bytes, which the stream does not have.";
  const auto& cap =
      limits[is_in_memory(stream) ? "memory_max_stream_bytes" : "storage_max_stream_bytes"];
  if (exceeds(max_bytes, cap))
    return fmt::format("The account allows a max_bytes of {}.",
                       base::format_bytes(cap.unsigned_integer()));
  if (exceeds(stream.source->saved.ack_floors.size(), limits["max_consumers"]))
    return fmt::format("The account allows {}.",
                       base::count_of(limits["max_consumers"].unsigned_integer(), "consumer"));
  return {};
}

}  // namespace

Capacity::Capacity(const cluster::Snapshot& now) : now_(now) {
  for (const auto& [node, sample] : now.nodes) {
    if (!sample.jetstream) continue;
    const auto& jsz = sample.jetstream->jsz;
    free_[{node, false}] = jsz.config.max_storage;
    free_[{node, true}] = jsz.config.max_memory;
    for (const auto& account : jsz.account_details) {
      for (const auto& stream : account.stream_detail) {
        auto& room = free_[{node, stream.config.storage == "memory"}];
        room -= std::min(room, claimed_bytes(stream.state.bytes, stream.config.max_bytes));
      }
    }
  }
}

std::string Capacity::reserve_in_account(const PlannedStream& stream) {
  const auto& info = stream.account->info;
  const bool has_tiers = !info["tiers"].fields().empty();
  const auto tier = has_tiers ? fmt::format("R{}", stream.replicas()) : "";
  const auto& usage = has_tiers ? info["tiers"][tier] : info;
  if (usage.is_null()) return "The account has no limits for tier " + tier + ".";
  const auto& limits = usage["limits"];
  if (auto obstacle = check_stream_limits(stream, limits); !obstacle.empty()) return obstacle;

  const auto add = [&](const std::string& counter, std::uint64_t amount) {
    return added_[{stream.account.get(), tier, counter}] += amount;
  };
  const auto streams = add("streams", stream.treatment == Treatment::create ? 1 : 0);
  if (exceeds(usage["streams"].unsigned_integer() + streams, limits["max_streams"]))
    return fmt::format("The account allows {}.",
                       base::count_of(limits["max_streams"].unsigned_integer(), "stream"));

  // The usage counts every replica, and so does the limit, except that of a tier.
  const std::string storage = is_in_memory(stream) ? "memory" : "storage";
  const auto replicas = static_cast<std::uint64_t>(stream.replicas());
  const auto used =
      usage[storage].unsigned_integer() + add(storage, added_bytes(stream) * replicas);
  const auto needed = has_tiers ? used / replicas : used;
  const auto limit = limits["max_" + storage].integer(-1);
  if (limit < 0 || std::cmp_less_equal(needed, limit)) return {};
  return fmt::format("The account would need {} of {}, and has a limit of {}.",
                     base::format_bytes(needed),
                     storage,
                     base::format_bytes(static_cast<std::uint64_t>(limit)));
}

std::vector<const cluster::Sample*> Capacity::find_eligible_servers(
    const PlannedStream& stream) const {
  const nats::StreamSettings settings{.placement = stream.config["placement"]};
  const auto wanted = settings.placement["cluster"].text();
  std::map<std::string, std::vector<const cluster::Sample*>> by_cluster;
  for (const auto* server : servers_of_domain(now_, stream.account->domain)) {
    const auto& name = server->varz->cluster.name;
    if (!cluster::is_clustered(*server)) return {server};
    if ((wanted.empty() || wanted == name) && cluster::has_placement_tags(*server, settings))
      by_cluster[name].push_back(server);
  }
  std::vector<const cluster::Sample*> most;
  for (const auto& [name, servers] : by_cluster) {
    if (servers.size() > most.size()) most = servers;
  }
  return most;
}

std::optional<Capacity::Obstacle> Capacity::reserve_on_servers(const PlannedStream& stream) {
  const auto replicas = static_cast<std::size_t>(stream.replicas());
  const auto& placement = stream.config["placement"];
  auto servers = find_eligible_servers(stream);
  if (servers.size() < replicas) {
    const bool is_placed = !placement["cluster"].text().empty() || placement["tags"].is_array();
    return Obstacle{fmt::format("It needs {}{}, and the cluster has {}.",
                                base::count_of(replicas, "server"),
                                is_placed ? " for the placement " + placement.dump() : "",
                                servers.size()),
                    is_placed ? "Add such servers, or pass --ignore-placement or --replicas."
                              : "Add servers, or pass a lower --replicas."};
  }
  const auto& config = servers.front()->jetstream->jsz.config;
  const auto zones =
      cluster::check_unique_tag(config, {.placement = placement}, servers, stream.replicas());
  if (!zones.empty() && replicas > 1)
    return Obstacle{"The servers' " + zones + ".", "Add such servers, or pass a lower --replicas."};

  // The meta leader prefers the servers with the most room.
  const auto room = [&](const cluster::Sample* server) -> std::uint64_t& {
    return free_[{server->node, is_in_memory(stream)}];
  };
  std::ranges::sort(servers, std::greater(), room);
  servers.resize(replicas);
  const auto bytes = added_bytes(stream);
  if (room(servers.back()) < bytes)
    return Obstacle{fmt::format("It needs {} on {}, but {} has only {} left.",
                                base::format_bytes(bytes),
                                base::count_of(replicas, "server"),
                                servers.back()->node,
                                base::format_bytes(room(servers.back()))),
                    fmt::format("Raise {}, or select fewer streams with --streams.",
                                is_in_memory(stream) ? "max_memory_store" : "max_file_store")};
  for (const auto* server : servers)
    room(server) -= bytes;
  return {};
}

}  // namespace backup
