// SPDX-License-Identifier: Apache-2.0
#include "cluster/cluster_diagnosis.h"

#include "base/first_few.h"
#include "base/text.h"
#include "cluster/snapshot_summary.h"

#include <algorithm>
#include <limits>
#include <map>
#include <set>

#include <fmt/format.h>

namespace cluster {

const findings::Kind kConsumerAhead(
    {.id = "consumer-ahead",
     .severity = findings::Severity::risk,
     .why = "The restart would skip the messages that are waiting for this consumer. A work queue "
            "or interest stream would delete them.",
     .explanation =
         "The stream has lost its last messages, usually in a power failure, but the consumer "
         "remembers having delivered them. It therefore ignores new messages that reuse those "
         "sequences. From 2.14 on, a server that starts moves such an R1 consumer to the end of "
         "the stream.\n\nDelete the consumer and create it again, so that it delivers the waiting "
         "messages. An interest stream drops messages without a consumer, so create the new one "
         "first.",
     .source = "nats-server issue 5412, PR 7692"});

namespace {

using Diagnoses = std::vector<Diagnosis>;
using Servers = std::vector<const Sample*>;

constexpr std::size_t kMaxListedServers = 3;
// A server that has just started connects within a second or two.
constexpr auto kTimeToLink = std::chrono::seconds(10);

bool has_just_started(const Sample* server) {
  return server->varz->now - server->varz->start < kTimeToLink;
}

std::string name_servers(const Servers& servers) {
  std::vector<std::string> names;
  for (const auto* server : servers)
    names.push_back(server->node);
  return base::first_few(names, kMaxListedServers) + (names.size() == 1 ? " has" : " have");
}

void add_link(Diagnoses& all, Diagnosis lasting, bool may_be_connecting) {
  if (may_be_connecting)
    lasting = {lasting.node, Health::connecting, lasting.cause + " yet", "Wait for it."};
  all.push_back(std::move(lasting));
}

// Reports each pair once. Either end may be the first to notice that a route is gone.
void diagnose_routes(Diagnoses& all, const Servers& cluster) {
  std::vector<std::set<std::string>> peers;
  for (const auto* server : cluster)
    peers.push_back(route_peers(*server));

  for (std::size_t one = 0; one < cluster.size(); ++one) {
    std::vector<std::string> missing;
    bool may_be_connecting = true;
    for (auto other = one + 1; other < cluster.size(); ++other) {
      if (!cluster[one]->routez || !cluster[other]->routez ||
          (peers[one].contains(cluster[other]->varz->server_id) &&
           peers[other].contains(cluster[one]->varz->server_id)))
        continue;
      missing.push_back(cluster[other]->node);
      may_be_connecting &= has_just_started(cluster[one]) || has_just_started(cluster[other]);
    }
    if (missing.empty()) continue;
    const auto& node = cluster[one]->node;
    add_link(
        all,
        {node,
         Health::no_route,
         fmt::format("{} has no route to {}", node, base::first_few(missing, kMaxListedServers)),
         "Their clients do not receive each other's messages. Check the network between them, "
         "and the routes, route credentials and certificates in their configs.",
         reload_command()},
        may_be_connecting);
  }
}

int count_pool_connections(const Sample& from, const Sample& to) {
  if (!from.routez) return 0;
  const auto& peers = from.routez->peers;
  const auto peer = std::ranges::find(peers, to.varz->server_id, &nats::RoutePeer::remote_id);
  return peer == peers.end() ? 0 : peer->in_pool;
}

// Each account uses one connection of the pool. After a network failure, a server may never
// reconnect all of them. Source: nats-server PR 7971.
void diagnose_route_pools(Diagnoses& all, const Servers& cluster) {
  for (auto one = cluster.begin(); one != cluster.end(); ++one) {
    for (const auto* other : Servers(one + 1, cluster.end())) {
      const auto [fewest, most] = std::minmax(
          {count_pool_connections(**one, *other), count_pool_connections(*other, **one)});
      const auto expected = expected_pool_size(*(*one)->varz, *other->varz);
      if (fewest == 0 || most >= expected) continue;
      const auto& node = (*one)->node;
      add_link(all,
               {node,
                Health::no_route,
                fmt::format(
                    "{} has {} of {} route connections to {}", node, most, expected, other->node),
                "In some accounts, their clients do not receive each other's messages. If the "
                "network is fine, restart one of the two servers to refill the route pool."},
               has_just_started(*one) || has_just_started(other));
    }
  }
}

void diagnose_gateways(Diagnoses& all, const Servers& cluster, const std::set<std::string>& down) {
  std::map<std::string, Servers> cut_off;  // by remote cluster
  for (const auto* server : cluster) {
    if (!server->gatewayz) continue;
    for (const auto& gateway : server->varz->gateway["gateways"].items()) {
      const auto& remote = gateway["name"].text();
      if (remote != server->gatewayz->name && !down.contains(remote) &&
          !server->gatewayz->outbound.contains(remote))
        cut_off[remote].push_back(server);
    }
  }
  for (const auto& [remote, servers] : cut_off) {
    add_link(all,
             {remote,
              Health::no_gateway,
              fmt::format("{} no gateway connection to cluster {}", name_servers(servers), remote),
              "Check that cluster, the network between the clusters, and the gateway credentials "
              "and certificates."},
             std::ranges::all_of(servers, has_just_started));
  }
}

// An election needs a majority of the peers, and their links.
void diagnose_meta_groups(Diagnoses& all, const Servers& servers) {
  struct Group {
    int size = 0;
    int available = 0;
    bool has_leader = false;
  };

  std::map<std::string, Group> groups;  // by domain
  for (const auto* server : servers) {
    if (!server->jetstream || !server->jetstream->jsz.meta_cluster) continue;
    const auto& meta = *server->jetstream->jsz.meta_cluster;
    auto& group = groups[domain_of(*server)];
    group.size = std::max(group.size, meta.cluster_size);
    ++group.available;
    group.has_leader |= !meta.leader.empty();
  }

  const bool has_broken_link = !std::ranges::all_of(all, &Diagnosis::is_transient);
  for (const auto& [domain, group] : groups) {
    if (group.has_leader) continue;
    const auto cause = fmt::format("The JetStream meta group{} has no leader",
                                   domain.empty() ? "" : " of domain " + domain);
    const bool has_majority = group.available > group.size / 2;
    if (has_majority && !has_broken_link) {
      all.push_back({domain, Health::electing, cause, "Wait for the election."});
      continue;
    }
    all.push_back(
        {domain,
         Health::no_meta_quorum,
         cause + ", so streams and consumers cannot be created or changed",
         has_majority
             ? "Restore the connections between the servers."
             : fmt::format("It needs {} of its {} servers.", group.size / 2 + 1, group.size)});
  }
}

// A server rejects the message that would exceed the limit, so usage stops just short of it.
bool is_at_limit(std::uint64_t used, std::uint64_t limit, std::uint64_t max_payload) {
  constexpr std::uint64_t kPercent = 100;
  // 0: the account has tiers, whose limits only the JetStream API reports.
  return limit != 0 && limit != std::numeric_limits<std::uint64_t>::max() &&
         used >= limit - std::min(max_payload, limit / kPercent);
}

void diagnose_accounts(Diagnoses& all, const Servers& servers) {
  std::set<std::string> full;
  for (const auto* server : servers) {
    if (!server->jetstream) continue;
    const auto max_payload = static_cast<std::uint64_t>(server->varz->max_payload);
    for (const auto& account : server->jetstream->jsz.account_details) {
      const bool is_file = is_at_limit(account.storage, account.reserved_storage, max_payload);
      if ((!is_file && !is_at_limit(account.memory, account.reserved_memory, max_payload)) ||
          !full.insert(account.name).second)
        continue;
      all.push_back({account.name,
                     Health::account_full,
                     fmt::format("Account {} has reached its JetStream {} limit of {}",
                                 account.name,
                                 is_file ? "storage" : "memory",
                                 base::format_bytes(is_file ? account.reserved_storage
                                                            : account.reserved_memory)),
                     "Its streams reject new messages. Raise the limit, or remove messages."});
    }
  }
}

// A consumer runs on its leader. After a peer removal, its replicas may never elect one, although
// /healthz passes. Source: /jsz of 2.10.27, 2.12.15 and 2.14.5, with R1 consumers of an R3 stream.
void diagnose_leaderless_consumers(Diagnoses& all, const Snapshot& now) {
  const auto groups = shared_raft_groups(now);
  const auto previous = shared_raft_groups(now, SampleSelection::previous);
  for (const auto& [key, consumer] : *groups) {
    if (consumer.consumer.empty() || !is_leaderless(consumer) || consumer.is_forming() ||
        is_leaderless(groups->at(consumer.stream_key())))
      continue;
    const auto earlier = previous->find(key);
    if (earlier == previous->end() || !is_leaderless(earlier->second)) continue;
    all.push_back(
        {consumer.path(),
         Health::consumer_offline,
         "Consumer " + consumer.path() + " has no leader, so no server delivers its messages",
         "If this persists, create the consumer again."});
  }
}

}  // namespace

std::vector<ConsumerAhead> find_consumers_ahead(const Snapshot& now) {
  std::vector<ConsumerAhead> found;
  const auto groups = shared_raft_groups(now);
  const auto previous = shared_raft_groups(now, SampleSelection::previous);
  for (const auto& [key, consumer] : *groups) {
    const auto* leader = consumer.consumer.empty() ? nullptr : consumer.leader();
    const auto earlier = leader ? previous->find(key) : previous->end();
    const auto* before =
        earlier == previous->end() ? nullptr : earlier->second.replica_on(leader->node);
    // A consumer that has delivered nothing may be configured to start at a later sequence.
    if (!before || before->consumer->delivered.consumer_seq == 0) continue;
    const auto position =
        std::min(before->consumer->delivered.stream_seq, leader->consumer->delivered.stream_seq);

    // A replica may lag, so the stream ends where its most advanced one does.
    const auto& stream = groups->at(consumer.stream_key());
    if (stream.leader() == nullptr || stream.leader()->sample->taken <= before->sample->taken)
      continue;
    std::uint64_t last_seq = 0;
    for (const auto& replica : stream.replicas)
      last_seq = std::max(last_seq, replica.stream->state.last_seq);
    if (position > last_seq) found.push_back({consumer, position, last_seq});
  }
  return found;
}

std::vector<Diagnosis> diagnose_cluster(const plan::Plan& plan, const Snapshot& now) {
  Servers available;
  bool has_unavailable = false;
  std::map<std::string, Servers> by_cluster;
  for (const auto* nodes : {&plan.nodes, &plan.excluded_nodes}) {
    for (const auto& node : *nodes) {
      auto& cluster = by_cluster[plan.cluster_of(node)];
      if (diagnose(now, node.name).is_unavailable()) {
        has_unavailable = true;
        continue;
      }
      available.push_back(now.find(node.name));
      cluster.push_back(available.back());
    }
  }
  std::set<std::string> down;
  for (const auto& [name, cluster] : by_cluster) {
    if (cluster.empty()) down.insert(name);
  }

  Diagnoses all;
  for (const auto& [name, cluster] : by_cluster) {
    diagnose_routes(all, cluster);
    diagnose_route_pools(all, cluster);
    diagnose_gateways(all, cluster, down);
  }
  diagnose_meta_groups(all, available);
  if (!has_unavailable && all.empty()) diagnose_leaderless_consumers(all, now);
  diagnose_accounts(all, available);
  for (const auto& [consumer, position, last_seq] : find_consumers_ahead(now)) {
    all.push_back({consumer.path(),
                   Health::consumer_ahead,
                   fmt::format("Consumer {} is at sequence {}, but its stream ends at {}",
                               consumer.path(),
                               position,
                               last_seq),
                   "It ignores new messages up to that sequence. Create the consumer again."});
  }
  return all;
}

std::vector<Diagnosis> find_problems(const plan::Plan& plan,
                                     const Snapshot& now,
                                     const std::vector<std::string>& servers,
                                     const Inspections& inspections) {
  Diagnoses all;
  for (const auto& server : servers) {
    if (auto diagnosis = diagnose(now, server, inspections); !diagnosis.is_healthy())
      all.push_back(std::move(diagnosis));
  }
  std::ranges::move(diagnose_cluster(plan, now), std::back_inserter(all));

  if (std::ranges::any_of(all, &Diagnosis::is_unavailable) ||
      std::ranges::any_of(all, &Diagnosis::is_about_links))
    std::erase_if(all, [](const Diagnosis& one) {
      return one.health == Health::catching_up || one.health == Health::unhealthy;
    });
  return all;
}

std::vector<Diagnosis> find_problems(const plan::Plan& plan, const Snapshot& now) {
  std::vector<std::string> members;
  for (const auto& node : plan.nodes)
    members.push_back(node.name);
  return find_problems(plan, now, members);
}

bool has_missing_route(const plan::Plan& plan, const Snapshot& now) {
  return std::ranges::any_of(find_problems(plan, now), [](const Diagnosis& problem) {
    return problem.health == Health::no_route || problem.health == Health::isolated;
  });
}

}  // namespace cluster
