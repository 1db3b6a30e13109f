// SPDX-License-Identifier: Apache-2.0
#include "cluster/replication.h"

#include "base/contains.h"
#include "base/text.h"
#include "cluster/damage.h"
#include "cluster/restart_risks.h"
#include "rules/changes.h"

#include <algorithm>

#include <fmt/core.h>

namespace cluster {

namespace {

// Source: nats-server server/jetstream_cluster.go, jsExcludePlacement.
constexpr const char* kTagWithoutStreams = "!jetstream";

struct ReleaseSet {
  std::set<std::string> all;

  bool has(const rules::Change& change) const {
    return std::ranges::any_of(all, [&](const auto& one) { return change.is_in(one); });
  }

  bool lacks(const rules::Change& change) const {
    return std::ranges::any_of(all, [&](const auto& one) { return change.is_missing_in(one); });
  }

  // Returns whether one release has the first change, and not yet the second.
  bool has_between(const rules::Change& first, const rules::Change& second) const {
    return std::ranges::any_of(
        all, [&](const auto& one) { return first.is_in(one) && second.is_missing_in(one); });
  }
};

ReleaseSet running_releases(const Snapshot& now) {
  ReleaseSet releases;
  for (const auto& [node, sample] : now.nodes) {
    if (has_jetstream(sample)) releases.all.insert(sample.varz->version);
  }
  return releases;
}

bool recovers_earlier_replica_count(const ReleaseSet& releases) {
  return releases.lacks(rules::kSnapshotAfterUpdate) ||
         releases.has_between(rules::kNoSnapshotAfterUpdate211, rules::kRecoversFinalCount211) ||
         releases.has_between(rules::kNoSnapshotAfterUpdate212, rules::kRecoversFinalCount212);
}

// Returns the bytes that the servers count for a stream when they place it.
std::uint64_t reserved_by(const nats::StreamSettings& stream) {
  return static_cast<std::uint64_t>(std::max<std::int64_t>(stream.max_bytes, 0));
}

std::uint64_t reserved_by(const RaftGroupView& stream, int replicas) {
  return reserved_by(stream.replicas.front().stream->config) * static_cast<std::uint64_t>(replicas);
}

std::uint64_t reserved_on(const nats::Jsz& jsz, const std::string& storage) {
  std::uint64_t bytes = 0;
  for (const auto& account : jsz.account_details) {
    for (const auto& stream : account.stream_detail)
      bytes += stream.config.storage == storage ? reserved_by(stream.config) : 0;
  }
  return bytes;
}

// Other durable consumers follow their stream.
bool has_too_few_replicas(const RaftGroupView& group) {
  const auto* consumer = group.replicas.front().consumer;
  return group.expected_replicas() < kOnlineReplicas &&
         (!consumer || (!group.is_ephemeral() && !group.may_be_recreated() &&
                        consumer->config.num_replicas > 0));
}

bool is_selected(const plan::Plan& plan, const ReplicationCandidate& candidate) {
  const auto& group = candidate.group;
  const auto& selected = plan.policy.jetstream.keep_online;
  const bool is_on_member =
      std::any_of(group.replicas.begin(), group.replicas.end(), [&](const GroupReplica& replica) {
        return plan.is_selected(replica.node);
      });
  if (!is_on_member || is_known_unhealthy(plan, group)) return false;
  return !selected || plan::matches_asset(*selected, group.account, group.stream, group.consumer);
}

// Finds the obstacle of one candidate after the other, and counts the space that they need.
class ObstacleFinder {
 public:
  ObstacleFinder(const plan::Plan& plan, const Snapshot& now, const Baseline& before)
      : plan_(plan),
        now_(now),
        running_(running_releases(now)),
        during_run_(running_),
        scaling_obstacle_(scaling_obstacle(now)) {
    during_run_.all.insert(plan.release.version);
    for (const auto& [node, baseline] : before)
      during_run_.all.insert(baseline.version);
    for (const auto& [key, group] : raft_groups(now)) {
      if (!group.consumer.empty()) continue;
      (group.is_in_memory() ? memory_ : disk_).reserved_by_account[group.account] +=
          reserved_by(group, group.expected_replicas());
    }
  }

  std::string find(const ReplicationCandidate& candidate) {
    if (!scaling_obstacle_.empty()) return scaling_obstacle_;
    const auto& first = candidate.group.replicas.front();
    if (first.consumer) return of_consumer(*first.stream, *first.consumer);
    if (find_damage(now_, candidate.group)) return "its replicas differ";
    for (const auto& replica : candidate.group.replicas) {
      if (auto obstacle = of_stream(*replica.stream); !obstacle.empty()) return obstacle;
    }
    return reserve_space(candidate);
  }

 private:
  std::string of_consumer(const nats::StreamDetail& stream,
                          const nats::ConsumerDetail& consumer) const {
    const auto& config = consumer.config;
    if (config.durable_name.empty()) {
      if (config.ack_policy == "none") return {};  // its client recreates it
      return "scaling can make an ephemeral consumer lose its acknowledgments";
    }
    if ((config.mem_storage || stream.config.storage == "memory") &&
        during_run_.lacks(rules::kMemoryConsumerCatchesUp))
      return "with 2.9, a restarted replica of a consumer in memory does not catch up";
    if (nats::replicas_of(config, stream.config) == 1 &&
        running_.lacks(rules::kScaledConsumerReplicates))
      return "before 2.9.16, a consumer that is scaled up delivers acknowledged messages again";
    return {};
  }

  std::string of_stream(const nats::StreamDetail& stream) const {
    const auto max_size = plan_.policy.jetstream.keep_online_max_size;
    if (stream.state.bytes > max_size) {
      return fmt::format("larger than {} (policy.jetstream.keep_online_max_size)",
                         base::format_bytes(max_size));
    }
    // The leader counts a message of a source as stored when it proposes it, and a scale-down drops the
    // proposals. Source: nats-server server/stream.go, processInboundSourceMsg; seen with 2.11.17 to 2.14.5.
    if (!stream.sources.empty()) return "scaling it down again can skip a message of its sources";
    // Seen in three rollbacks from 2.10.29 to 2.9.25, whose plan still has the release of the upgrade.
    if (stream.config.max_msgs_per_subject > 0 && running_.has(rules::kBinaryStreamSnapshots) &&
        during_run_.lacks(rules::kBinaryStreamSnapshots))
      return "on 2.9, the additional replica of a bucket may never catch up with a newer leader";
    // See the compatibility rule raft-delete-range.
    if (!stream.config.mirror.is_null() && during_run_.lacks(rules::kReadsDeleteRanges) &&
        during_run_.has(rules::kWritesDeleteRanges))
      return "a mirror with a replica on 2.15 can make servers before 2.14 panic";
    if (stream.config.retention != "limits" && stream.config.num_replicas == 1 &&
        !stream.consumer_detail.empty() && running_.has(rules::kScalesByDesiredState))
      return "2.15 accepts no messages for 10s when it scales up a work queue or interest stream";
    if (!stream.consumer_detail.empty() &&
        during_run_.has_between(rules::kAsyncMetaSnapshots, rules::kSnapshotsKeepConsumers))
      return "2.12.5 can lose the consumers of a stream that is scaled";
    for (const auto& consumer : stream.consumer_detail) {
      if (auto obstacle = of_consumer(stream, consumer); !obstacle.empty()) return obstacle;
    }
    // A single replica leads without an election. A stream in memory is still scaled, since it would be lost.
    if (stream.config.num_replicas == 1 && stream.config.storage != "memory" &&
        recovers_earlier_replica_count(running_))
      return "on the running release, a crash after scaling up gives it two leaders";
    return {};
  }

  std::vector<const Sample*> servers_for_new_replicas(const RaftGroupView& group) const {
    const auto& first = group.replicas.front();
    std::vector<const Sample*> servers;
    for (const auto& [node, sample] : now_.nodes) {
      if (sample.jetstream && is_clustered(sample) && !group.replica_on(node) &&
          plan_.cluster_of(node) == plan_.cluster_of(first.node) &&
          has_placement_tags(sample, first.stream->config))
        servers.push_back(&sample);
    }
    return servers;
  }

  // Returns the prefix of unique_tag if the group's servers and these have too few tags with it.
  // Source: nats-server server/jetstream_cluster.go, selectPeerGroup.
  std::string find_lack_of_zones(const RaftGroupView& group,
                                 std::vector<const Sample*> servers) const {
    const auto& first = group.replicas.front();
    const auto prefix = base::lower(first.sample->jsz.config.unique_tag);
    const auto has_prefix = [&](const std::string& tag) { return tag.starts_with(prefix); };
    if (prefix.empty() ||
        std::ranges::any_of(first.stream->config.placement["tags"].texts(), has_prefix))
      return {};
    for (const auto& replica : group.replicas)
      servers.push_back(&now_.nodes.at(replica.node));
    std::set<std::string> zones;
    for (const auto* server : servers) {
      if (!server->varz) continue;
      const auto& tags = server->varz->tags;
      if (const auto zone = std::ranges::find_if(tags, has_prefix); zone != tags.end())
        zones.insert(*zone);
    }
    return std::ssize(zones) < kOnlineReplicas ? prefix : "";
  }

  // A server takes a stream only if its max_bytes are not reserved by others.
  std::string reserve_max_bytes(const RaftGroupView& group, std::vector<const Sample*> servers) {
    const auto& config = group.replicas.front().stream->config;
    const auto bytes = reserved_by(config);
    if (bytes == 0) return {};
    const bool in_memory = group.is_in_memory();
    auto& reserved = (in_memory ? memory_ : disk_).reserved_by_server;
    std::erase_if(servers, [&](const Sample* server) {
      const auto& jsz = server->jetstream->jsz;
      if (!reserved.contains(server->node))
        reserved[server->node] = reserved_on(jsz, config.storage);
      const auto taken = std::max(reserved[server->node], in_memory ? jsz.memory : jsz.storage);
      return taken + bytes > (in_memory ? jsz.config.max_memory : jsz.config.max_storage);
    });
    const auto needed = kOnlineReplicas - group.expected_replicas();
    if (std::ssize(servers) < needed)
      return fmt::format("too few servers can reserve its max_bytes of {}",
                         base::format_bytes(bytes));
    std::ranges::sort(servers, {}, [&](const Sample* server) { return reserved[server->node]; });
    servers.resize(static_cast<std::size_t>(needed));
    for (const auto* server : servers)
      reserved[server->node] += bytes;
    return {};
  }

  // The meta leader chooses among the servers, so each of them must have the space.
  std::string reserve_space(const ReplicationCandidate& candidate) {
    const auto& group = candidate.group;
    const auto& first = group.replicas.front();
    const auto servers = servers_for_new_replicas(group);
    if (std::ssize(servers) + group.expected_replicas() < kOnlineReplicas)
      return "fewer than three JetStream servers of the cluster match the placement";
    if (const auto prefix = find_lack_of_zones(group, servers); !prefix.empty())
      return fmt::format("unique_tag needs three servers with different tags '{}'", prefix);
    const bool in_memory = group.is_in_memory();
    auto& added = in_memory ? memory_ : disk_;
    const auto size = first.stream->state.bytes;
    for (const auto* server : servers) {
      const auto& jsz = server->jetstream->jsz;
      const auto needed =
          (in_memory ? jsz.memory : jsz.storage) + added.by_server[server->node] + size;
      if (!fits_limit(needed, in_memory ? jsz.config.max_memory : jsz.config.max_storage))
        return fmt::format(
            "not enough JetStream {} on {}", in_memory ? "memory" : "disk space", server->node);
    }
    const auto of_account = added.by_account[group.account] + candidate.bytes_to_copy();
    // The servers let a stream reserve more than its account has, and then refuse all other changes
    // of that account's streams (observed on 2.10.27).
    auto& reserved = added.reserved_by_account[group.account];
    const auto reserves = reserved_by(group, kOnlineReplicas - group.expected_replicas());
    for (const auto& account : first.sample->jsz.account_details) {
      // 0: the account has tiers, whose limits only the JetStream API reports.
      const auto limit = in_memory ? account.reserved_memory : account.reserved_storage;
      if (account.name == group.account && limit > 0 &&
          (!fits_limit((in_memory ? account.memory : account.storage) + of_account, limit) ||
           (reserves > 0 && reserved + reserves > limit)))
        return fmt::format("three replicas do not fit the account's limit of {}",
                           base::format_bytes(limit));
    }
    if (auto obstacle = reserve_max_bytes(group, servers); !obstacle.empty()) return obstacle;
    added.by_account[group.account] = of_account;
    reserved += reserves;
    for (const auto* server : servers)
      added.by_server[server->node] += size;
    return {};
  }

  struct AddedBytes {
    std::map<std::string, std::uint64_t> by_server;
    std::map<std::string, std::uint64_t> by_account;
    std::map<std::string, std::uint64_t> reserved_by_server;  // these two with the present streams
    std::map<std::string, std::uint64_t> reserved_by_account;
  };

  const plan::Plan& plan_;
  const Snapshot& now_;
  const ReleaseSet running_;
  ReleaseSet during_run_;
  const std::string scaling_obstacle_;
  AddedBytes disk_;
  AddedBytes memory_;
};

}  // namespace

std::uint64_t ReplicationCandidate::bytes_to_copy() const {
  if (!group.consumer.empty()) return 0;
  return group.replicas.front().stream->state.bytes *
         static_cast<std::uint64_t>(kOnlineReplicas - group.expected_replicas());
}

std::vector<ReplicationCandidate> replication_candidates(const plan::Plan& plan,
                                                         const Snapshot& now,
                                                         const Baseline& before) {
  std::vector<ReplicationCandidate> candidates;
  ObstacleFinder obstacles(plan, now, before);
  std::set<std::string> kept_online;
  for (const auto& [key, group] : raft_groups(now)) {
    if (!has_too_few_replicas(group)) continue;
    ReplicationCandidate candidate{key, group};
    const auto& replica = group.replicas.front();
    const bool follows_stream =
        replica.consumer && replica.stream->config.num_replicas < kOnlineReplicas;
    if (follows_stream ? !kept_online.contains(group.stream_key()) : !is_selected(plan, candidate))
      continue;
    candidate.obstacle = obstacles.find(candidate);
    if (candidate.obstacle.empty()) kept_online.insert(key);
    candidates.push_back(std::move(candidate));
  }
  return candidates;
}

plan::Replication total_of(const std::vector<ReplicationCandidate>& candidates) {
  plan::Replication total;
  for (const auto& candidate : candidates) {
    if (!candidate.obstacle.empty()) continue;
    total.names.push_back(candidate.group.path());
    ++(candidate.group.consumer.empty() ? total.streams : total.consumers);
    (candidate.group.is_in_memory() ? total.memory : total.disk) += candidate.bytes_to_copy();
  }
  return total;
}

// See the compatibility rule desired-state.
bool has_placement_tags(const Sample& sample, const nats::StreamSettings& stream) {
  const auto required = stream.placement["tags"].texts();
  const auto& tags = sample.varz->tags;
  if (base::contains(tags, kTagWithoutStreams)) return false;
  return std::all_of(required.begin(), required.end(), [&](const std::string& tag) {
    return base::contains(tags, base::lower(tag));
  });
}

std::string scaling_obstacle(const Snapshot& now) {
  const auto running = running_releases(now);
  if (!running.lacks(rules::kReadsDesiredState) || !running.has(rules::kScalesByDesiredState))
    return {};
  return fmt::format("while servers run {}, scaling can leave a stream with two leaders",
                     base::join({running.all.begin(), running.all.end()}, " and "));
}

bool fits_limit(std::uint64_t bytes, std::uint64_t limit) {
  return bytes < limit - limit / 10;
}

}  // namespace cluster
