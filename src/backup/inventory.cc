// SPDX-License-Identifier: Apache-2.0
#include "backup/inventory.h"

#include "backup/comparison.h"
#include "cluster/io/leaders.h"
#include "cluster/io/orphaned_streams.h"
#include "rules/behavior.h"

#include <algorithm>
#include <set>

namespace backup {

const findings::Kind kNotBackedUp(
    {.id = "not-backed-up",
     .severity = findings::Severity::risk,
     .why = "A restore will not bring it back.",
     .explanation = "Only {memory-snapshots} can snapshot streams and consumers that are stored in "
                    "memory. The manifest of a backup lists what was left out."});

const findings::Kind kBackupFailed(
    {.id = "backup-failed",
     .severity = findings::Severity::risk,
     .why = "The backup is incomplete.",
     .explanation =
         "natsctl compares each archive with the sequences, keys and consumers of its stream, and "
         "takes it again for a while if they differ. A stream that still fails is left out, and so "
         "is one that natsctl cannot reach. The other streams are backed up.\n\nA snapshot of "
         "{message-archives} misses the keys of a bucket that are updated before it reaches them. "
         "If that happens in every attempt, pause the bucket's writers during the backup."});

namespace {

// Returns the servers that may hold streams, but have not listed them.
std::set<std::string> find_silent_servers(const plan::Plan& plan, const cluster::Snapshot& now) {
  std::set<std::string> silent;
  std::set<std::string> listed;
  for (const auto& [node, sample] : now.nodes) {
    const bool is_temporary = plan.temp_node && plan.temp_node->node.name == node;
    if (sample.jetstream && sample.varz) listed.insert(sample.varz->server_name);
    if (!is_temporary && !sample.jetstream && (!sample.varz || cluster::has_jetstream(sample)))
      silent.insert(node);
  }
  for (const auto& [node, sample] : now.nodes) {
    const auto* meta = cluster::led_meta_group(sample);
    if (meta == nullptr) continue;
    for (const auto& peer : meta->replicas) {
      if (!listed.contains(peer.name)) silent.insert(peer.has_name() ? peer.name : peer.peer);
    }
  }
  return silent;
}

struct OfflineStreams {
  std::vector<StreamId> streams;
  bool is_complete = false;
};

OfflineStreams find_offline_streams(const plan::Plan& plan,
                                    const cluster::Poller& poller,
                                    const cluster::Snapshot& now) {
  std::set<std::string> domains;
  bool has_leaf_nodes = false;  // a silent one may be the only server of its domain
  for (const auto& [node, sample] : now.nodes) {
    if (sample.jetstream) domains.insert(cluster::domain_of(sample));
    has_leaf_nodes = has_leaf_nodes || cluster::has_leafs(sample);
  }
  OfflineStreams offline{.streams = {}, .is_complete = !domains.empty() && !has_leaf_nodes};
  for (const auto& domain : domains) {
    const auto orphans = cluster::find_orphaned_streams(plan, poller, now, domain);
    offline.is_complete = offline.is_complete && orphans.is_complete;
    for (const auto& path : orphans.names) {
      const auto slash = path.rfind('/');
      const auto account = slash == std::string::npos ? "" : path.substr(0, slash);
      offline.streams.push_back({domain, account, account, path.substr(slash + 1)});
    }
  }
  return offline;
}

// Adds what the silent servers keep out of the backup. Returns all such streams.
std::vector<StreamId> add_offline_streams(Inventory& inventory,
                                          const plan::Plan& plan,
                                          const cluster::Poller& poller,
                                          const cluster::Snapshot& now,
                                          const Selection& selection) {
  const auto silent = find_silent_servers(plan, now);
  if (silent.empty()) return {};
  const auto offline = find_offline_streams(plan, poller, now);
  for (const auto& id : offline.streams) {
    if (selection.covers(id))
      inventory.left_out.push_back(kBackupFailed.at(
          id.path(), "No server that natsctl can see has this stream.", "Start its servers."));
  }
  if (offline.is_complete) return offline.streams;
  inventory.lacks_access = true;
  for (const auto& server : silent)
    inventory.left_out.push_back(kBackupFailed.at(
        server,
        "This server does not list its streams, and may have some that no other server has.",
        "Start it, or add it to the plan."));
  return offline.streams;
}

}  // namespace

SourceStream describe_source(const cluster::RaftGroupView& stream, const cluster::Snapshot& now) {
  const auto& replica = stream.leader() ? *stream.leader() : stream.replicas.front();
  const auto& config = replica.stream->config;
  const auto& varz = now.nodes.at(replica.node).varz;
  return {.id = {stream.domain, stream.account, stream.account_id(), stream.stream},
          .version = varz ? varz->version : "",
          .bytes = replica.stream->state.bytes,
          .replaces_messages = replaces_messages(config),
          .has_origin = config.mirror.is_object() || config.reported["sources"].is_array()};
}

std::uint64_t Inventory::bytes() const {
  std::uint64_t total = 0;
  for (const auto& stream : streams)
    total += stream.bytes;
  return total;
}

findings::Findings find_unsupported(const cluster::RaftGroupView& stream,
                                    const cluster::Snapshot& now) {
  if (!cluster::supports_backup(stream, now))
    return {kNotBackedUp.at(stream.path(), "This memory stream cannot be backed up.")};
  if (rules::Behavior("memory-snapshots").is_in(describe_source(stream, now).version)) return {};
  std::set<std::string> in_memory;
  for (const auto& replica : stream.replicas) {
    for (const auto& consumer : replica.stream->consumer_detail) {
      if (consumer.config.mem_storage && !consumer.config.durable_name.empty())
        in_memory.insert(consumer.name);
    }
  }
  findings::Findings found;
  for (const auto& name : in_memory)
    found.push_back(memory_consumer_finding(stream.path() + "/" + name));
  return found;
}

findings::Finding memory_consumer_finding(const std::string& path) {
  return kNotBackedUp.at(path, "This memory consumer cannot be backed up.");
}

base::Result<Inventory> take_inventory(const plan::Plan& plan,
                                       const cluster::Poller& poller,
                                       const cluster::Snapshot& now,
                                       const Selection& selection) {
  Inventory inventory;
  auto all = add_offline_streams(inventory, plan, poller, now, selection);
  cluster::StreamAccess access(plan, poller);
  for (const auto& [key, group] : cluster::raft_groups(now)) {
    if (!group.consumer.empty()) continue;
    const auto source = describe_source(group, now);
    all.push_back(source.id);
    if (!selection.covers(source.id)) continue;
    if (!cluster::supports_backup(group, now)) {
      findings::append(inventory.left_out, find_unsupported(group, now));
    } else if (const auto reached = access.check(group); !reached) {
      inventory.lacks_access = true;
      inventory.left_out.push_back(
          kBackupFailed.at(group.path(), reached.error().what + ".", kHowToGetAccess));
    } else {
      inventory.streams.push_back(source);
      findings::append(inventory.unsupported_consumers, find_unsupported(group, now));
    }
  }
  TRY(selection.check(all, "the cluster"));
  return inventory;
}

}  // namespace backup
