// SPDX-License-Identifier: Apache-2.0
#include "base/first_few.h"
#include "base/shell.h"
#include "base/text.h"
#include "base/wait.h"
#include "checks/check_rescue.h"
#include "checks/jetstream_checks.h"
#include "checks/stream_plan.h"
#include "cluster/affected_groups.h"
#include "cluster/damage.h"
#include "cluster/io/compare_streams.h"
#include "cluster/io/orphaned_streams.h"
#include "cluster/lost_quorum.h"
#include "cluster/offline_peers.h"
#include "cluster/placement.h"
#include "cluster/restart_risks.h"
#include "cluster/scaling_facts.h"
#include "config/group_limits.h"
#include "platform/platform.h"
#include "playbook/repair.h"
#include "rules/behavior.h"

#include <algorithm>
#include <map>

#include <fmt/core.h>

// Finds damaged streams, and checks that a repair can do what the operator has asked for.
namespace checks {

const findings::Kind kOnlyReplicaOnPeer(
    {.id = "only-replica-on-peer",
     .severity = findings::Severity::risk,
     .why = "R1 streams on this peer will be recreated empty, and its R1 consumers will redeliver "
            "everything.",
     .explanation =
         "When a peer is removed, the meta group reassigns its replicas to other servers. Streams "
         "and consumers with no other replica start empty, and /healthz does not report the loss. "
         "If you can still start the server, do that instead.\n\nBack up a removed server's store "
         "before starting it again, because it deletes its streams when it rejoins.",
     .source = "seen with 2.10.27 and 2.15.1"});

const findings::Kind kCannotRepair(
    {.id = "cannot-repair",
     .severity = findings::Severity::error,
     .why = "The repair would fail or lose data.",
     .explanation = "To repair a stream, natsctl needs access to the stream's account and one "
                    "server per replica. A peer is removed only if you name it with --remove-peer "
                    "and the meta leader has not heard from it for ten seconds."});

namespace {

const findings::Kind kNoBackup(
    {.id = "repair-without-backup",
     .severity = findings::Severity::risk,
     .why = "A single server crash during the repair could lose all of the stream's messages.",
     .explanation =
         "A repair briefly scales the stream down to one replica. Only {memory-snapshots} "
         "can snapshot memory streams, so there is no backup to fall back on."});

const findings::Kind kUnsafeScaling(
    {.id = "unsafe-scaling",
     .severity = findings::Severity::risk,
     .why = "The repair itself could damage the stream or its consumers.",
     .explanation =
         "A repair scales a stream down to its one intact replica and then scales it up again. The "
         "running server version has a known bug that affects scaling this stream. natsctl avoids "
         "scaling the stream during upgrades for the same reason."});

const findings::Kind kSourceMaySkip(
    {.id = "source-may-skip",
     .severity = findings::Severity::risk,
     .why = "Messages that arrive from a source while the stream is being scaled down may be "
            "skipped permanently.",
     .explanation = "A repair scales the stream down to one replica. The server then drops any "
                    "messages it has not replicated yet and does not request them from the source "
                    "again. The messages remain in the origin stream.",
     .source = "seen with 2.11.17, 2.12.15 and 2.14.5"});

const findings::Kind kAccountOverLimit(
    {.id = "account-over-limit",
     .severity = findings::Severity::risk,
     .why = "Every stream in the account would reject new messages.",
     .explanation = "When a peer is removed, its replicas are created again on other servers. "
                    "On {counts-removed-peers}, the remaining servers also keep counting the "
                    "removed replicas toward the "
                    "account's limit, until "
                    "they restart.\n\nRaise the account's limit first. If you accept the risk "
                    "instead, restart "
                    "the servers after the removal.",
     .source = "nats-server issue 8563"});

std::string describe_orphaned_streams(const cluster::OrphanedStreams& orphaned) {
  constexpr std::size_t kMaxNames = 10;
  if (orphaned.names.empty())
    return orphaned.is_complete
               ? "No stream has its only replica on this peer, but some consumers might."
               : "natsctl cannot tell which streams existed only on this peer.";
  return fmt::format(
      "No running server has a replica of {}.{}",
      base::first_few(orphaned.names, kMaxNames),
      orphaned.is_complete ? "" : " Streams in other accounts may also be affected.");
}

bool is_to_be_removed(const playbook::RepairOptions& options, const cluster::MetaPeer& peer) {
  return std::ranges::any_of(options.peers, [&](const auto& name) { return peer.is_named(name); });
}

bool is_followed_as_meta_leader(const cluster::Snapshot& now, const std::string& name) {
  return std::ranges::any_of(now.nodes, [&](const auto& node) {
    const auto& jetstream = node.second.jetstream;
    return jetstream && jetstream->jsz.meta_cluster &&
           cluster::is_same_peer(jetstream->jsz.meta_cluster->leader, name);
  });
}

// Waits to confirm that the peer is down. A new meta leader reports either its election as the last
// contact with every peer, or no contact at all. In the second case, natsctl times the peer's
// inactivity itself.
bool is_confirmed_down(const Input& input, const cluster::MetaPeer& gone) {
  const auto& clock = base::current_clock();
  const auto long_enough = clock.now() + std::chrono::seconds(10);
  const auto is_down = [&](const cluster::MetaPeer& one) {
    return one.is_named(gone.label()) && one.is_silent() &&
           (one.peer.offline || one.peer.active > base::nanoseconds() ||
            clock.now() >= long_enough);
  };
  if (is_down(gone)) return true;
  const auto confirmed = base::wait_until(
      {"waiting to confirm that " + gone.label() + " is down", std::chrono::seconds(15)}, [&] {
        return std::ranges::any_of(cluster::peers_outside_of(input.poller->fetch()), is_down);
      });
  return confirmed && *confirmed;
}

findings::Finding assess_data_loss(const Input& input, const cluster::MetaPeer& gone) {
  const auto orphaned =
      cluster::find_orphaned_streams(input.plan, *input.poller, input.now, gone.domain);
  // In operator mode, a server lists only the accounts that it has loaded.
  const bool knows_accounts = std::ranges::all_of(input.configs, [](const auto& config) {
    return config.second && !config.second->is_operator_mode();
  });
  if (!knows_accounts || !orphaned.is_complete || !orphaned.names.empty() ||
      !cluster::raft_groups(input.now).empty())
    return kOnlyReplicaOnPeer.at(gone.label(),
                                 describe_orphaned_streams(orphaned),
                                 platform::missing_server_remedy(input.plan));
  auto note = kOnlyReplicaOnPeer.at(gone.label(), "The cluster has no streams.");
  note.severity = findings::Severity::note;
  note.why = "Removing this peer loses no data.";
  return note;
}

findings::Findings check_access_for_removal(const Input& input,
                                            const playbook::RepairOptions& options) {
  const auto is_named = [&](const auto& gone) { return is_to_be_removed(options, gone); };
  if (std::ranges::none_of(cluster::find_absent_peers(input.now), is_named) ||
      input.poller->system() || has_temp_node_access(input))
    return {};
  return {
      kCannotRepair.at("",
                       "Only the system account can remove a peer, and natsctl has no access.",
                       "Pass --system-user or --system-creds. Except in operator mode, a temporary "
                       "node with `temp_node.use: auto` also gives access.")};
}

findings::Findings check_peers(const Input& input, const playbook::RepairOptions& options) {
  findings::Findings found;
  // Only the meta leader lists the peers, and a server that is to be removed is not polled.
  for (const auto& name : options.peers) {
    if (is_followed_as_meta_leader(input.now, name))
      found.push_back(kCannotRepair.at(
          name, "This server is still the meta leader.", "Stop the server, then check again."));
  }

  const auto peers = cluster::peers_outside_of(input.now);
  std::vector<std::string> names;  // a repair must name all of them at once
  for (const auto& gone : peers)
    names.push_back(gone.label());
  for (const auto& gone : peers) {
    const auto& name = gone.label();
    if (!is_to_be_removed(options, gone)) {
      found.push_back(kCannotRepair.at(
          name,
          "This meta group peer is not one of the running servers in the plan.",
          platform::missing_server_remedy(input.plan) + " If the server is permanently gone, use " +
              base::printed_command({"--remove-peer", base::join(names, ",")}) + "."));
    } else if (!is_confirmed_down(input, gone)) {
      found.push_back(kCannotRepair.at(
          name,
          "The meta leader heard from this peer recently, so it may still be running.",
          "Stop the server, then check again."));
    } else {
      found.push_back(assess_data_loss(input, gone));
    }
  }
  return found;
}

int count_jetstream_servers(const Input& input, const cluster::RaftGroupView& group) {
  const auto& cluster = input.plan.cluster_of(group.replicas.front().node);
  return static_cast<int>(std::ranges::count_if(input.now.nodes, [&](const auto& node) {
    return node.second.jetstream && input.plan.cluster_of(node.first) == cluster;
  }));
}

// Returns why the stream cannot be repaired; empty if it can.
std::string find_repair_obstacle(const Input& input,
                                 cluster::Placement& placement,
                                 const cluster::RaftGroupView& stream,
                                 const std::string& good) {
  if (!stream.replica_on(good)) return "it has no replica on " + good;
  const auto obstacle = rules::find_scaling_obstacle(cluster::scaling_in(input.now));
  return obstacle.empty()
             ? placement.reserve(stream, {.count = stream.expected_replicas(), .source = good})
             : obstacle;
}

// `good` is the node whose replica is expected to be kept.
void add_repair_risks(findings::Findings& found,
                      const Input& input,
                      const cluster::RaftGroups& groups,
                      const cluster::RaftGroupView& stream,
                      const std::string& good) {
  if (!cluster::supports_backup(stream, input.now))
    found.push_back(kNoBackup.at(stream.path(), "This memory stream cannot be backed up."));
  if (stream.leader() && !stream.leader()->stream->sources.empty())
    found.push_back(kSourceMaySkip.at(stream.path(),
                                      "The stream has sources and will be scaled down.",
                                      "Pause publishing to the source streams."));
  for (const auto* consumer : cluster::consumers_of(groups, stream)) {
    if (consumer->is_ephemeral() && !consumer->may_be_recreated() && !consumer->replica_on(good))
      found.push_back(
          cluster::kMemoryOnlyData.at(cluster::restart_risk_subject(*consumer),
                                      "The repair will delete this ephemeral consumer.",
                                      "Wait until the client has finished using the consumer."));
  }
}

findings::Findings check_streams_to_repair(const Input& input,
                                           const playbook::RepairOptions& options) {
  findings::Findings found;
  const auto comparison = cluster::compare_streams(*input.poller);
  const auto& damages = comparison.damages;
  findings::append(found, cluster::to_findings({.unknown = comparison.unknown}));
  const auto groups = cluster::raft_groups(input.now);
  cluster::Placement placement(
      input.plan, input.now, config::read_group_limits(input.plan, input.now, input.configs));
  PlannedAccess access(input);

  for (const auto& [key, stream] : groups) {
    if (!stream.consumer.empty()) continue;
    const auto path = stream.path();
    if (!options.peers.empty() &&
        count_jetstream_servers(input, stream) < stream.expected_replicas())
      found.push_back(
          cluster::kStreamUnhealthy.at(path,
                                       "Too few servers would remain for the stream's replicas.",
                                       "Start another server first."));

    const auto damage = damages.find(key);
    if (damage == damages.end() && !options.names_stream(path)) continue;
    const auto named = options.good_server(path);
    const auto good = named.empty() ? cluster::likely_good(stream, damage->second) : named;
    auto obstacle = find_repair_obstacle(input, placement, stream, good);
    if (obstacle.empty()) obstacle = access.obstacle(stream);
    if (!obstacle.empty()) {
      found.push_back(kCannotRepair.at(path, "The stream cannot be repaired: " + obstacle + "."));
      continue;
    }

    found.push_back(kStreamCopied.at(
        path,
        fmt::format("{}{} holds {}.",
                    damage == damages.end() ? "" : damage->second.describe() + " ",
                    named.empty() ? "The stream" : "The good replica on " + named,
                    base::format_bytes(stream.replica_on(good)->stream->state.bytes))));
    add_repair_risks(found, input, groups, stream, good);
    auto scaling = cluster::scaling_of(stream, input.plan, input.now);
    scaling.replicas = 1;
    if (const auto defect = rules::find_scaling_obstacle(scaling); !defect.empty())
      found.push_back(kUnsafeScaling.at(path,
                                        "The repair has to scale the stream, but " + defect + ".",
                                        "Upgrade first, with --accept stream-damaged."));
    if (damage != damages.end() && damage->second.lacking.contains(named))
      found.push_back(cluster::dropped_messages(path, named, damage->second.lacking.at(named)));
  }
  return found;
}

findings::Findings check_named_streams(const Input& input, const playbook::RepairOptions& options) {
  findings::Findings found;
  const auto groups = cluster::raft_groups(input.now);
  for (const auto& entry : options.good) {
    const playbook::RepairOptions one{.good = {entry}, .peers = {}};
    const bool exists = std::ranges::any_of(groups, [&](const auto& group) {
      return group.second.consumer.empty() && !one.good_server(group.second.path()).empty();
    });
    const auto server = entry.substr(entry.rfind('=') + 1);
    const auto contradicts = [&](const auto& group) {
      const auto path = group.second.path();
      const bool is_for_all = !entry.contains('=');
      return group.second.consumer.empty() &&
             (is_for_all ? !options.names_stream(path) : one.names_stream(path)) &&
             options.good_server(path) != server;
    };

    if (!input.plan.is_member(server)) {
      found.push_back(kCannotRepair.at(entry, "The cluster has no server " + server + "."));
    } else if (!exists) {
      found.push_back(kCannotRepair.at(entry, "The cluster has no such stream."));
    } else if (std::ranges::any_of(groups, contradicts)) {
      found.push_back(kCannotRepair.at(
          entry, "Another --good option selects a different server for the same stream."));
    }
  }
  return found;
}

}  // namespace

findings::Findings check_damage(const Input& input) {
  const cluster::ComparisonContext run{&input.plan.policy.accept};
  return cluster::to_findings(input.poller ? cluster::compare_streams(*input.poller, run)
                                           : cluster::compare_streams(input.now, run));
}

findings::Findings check_account_limits(const Input& input, const std::vector<std::string>& peers) {
  const auto keeps_usage = [](const auto& node) {
    return node.second.varz &&
           rules::Behavior("counts-removed-peers").is_in(node.second.varz->version);
  };
  if (std::ranges::none_of(input.now.nodes, keeps_usage)) return {};

  findings::Findings found;
  std::map<std::pair<std::string, bool>, std::uint64_t> added;  // by account and storage type
  for (const auto& [key, stream] : cluster::raft_groups(input.now)) {
    const auto* leader = stream.consumer.empty() ? stream.leader() : nullptr;
    if (!leader) continue;
    const auto lost = std::ranges::count_if(
        peers, [&, &group = stream](const auto& peer) { return cluster::is_peer_of(group, peer); });
    const auto& accounts = leader->sample->jsz.account_details;
    const auto account = std::ranges::find(accounts, stream.account, &nats::AccountDetail::name);
    const bool in_memory = stream.is_in_memory();
    const auto limit = in_memory ? account->reserved_memory : account->reserved_storage;
    auto& bytes = added[{stream.account, in_memory}];
    bytes += leader->stream->state.bytes * static_cast<std::uint64_t>(lost);
    const bool is_reported =
        std::ranges::count(found, stream.account, &findings::Finding::subject) > 0;
    if (lost == 0 || limit == 0 || is_reported ||
        cluster::fits_limit((in_memory ? account->memory : account->storage) + bytes, limit))
      continue;
    found.push_back(kAccountOverLimit.at(
        stream.account,
        fmt::format("With the new replicas, the account would reach its limit of {}.",
                    base::format_bytes(limit)),
        "Raise the limit, or restart the other servers after the removal."));
  }
  return found;
}

findings::Findings check_repair(const Input& input) {
  const auto options = playbook::repair_options_of(input.steps);
  auto found = check_peers(input, options);
  findings::append(found, check_access_for_removal(input, options));
  findings::append(found, check_rescue(input));
  findings::append(found, check_account_limits(input, options.peers));
  findings::append(found, check_named_streams(input, options));
  findings::append(found, check_streams_to_repair(input, options));
  return found;
}

}  // namespace checks
