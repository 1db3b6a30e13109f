// SPDX-License-Identifier: Apache-2.0
#include "cluster/cluster_diagnosis.h"

#include "base/first_few.h"
#include "base/text.h"
#include "cluster/healthz_assets.h"
#include "cluster/orphaned_consumers.h"
#include "cluster/silent_routes.h"
#include "cluster/snapshot_summary.h"
#include "rules/behavior.h"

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
constexpr std::string_view kNoRaftNode = "group node missing";  // ends a /healthz error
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

// Two servers that lack some or all of their route connections, by node name.
using BrokenRoutes = std::vector<std::set<std::string>>;

// Reports each pair once. Either end may be the first to notice that a route is gone. A server does
// not dial a route again that it has learned from a peer. Source: nats-server issue 2577.
void diagnose_routes(Diagnoses& all, BrokenRoutes& broken, const Servers& cluster) {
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
      broken.push_back({cluster[one]->node, cluster[other]->node});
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
         "and their route credentials and certificates. If their configs do not list each other, "
         "add the routes and reload: a server does not redial a route that it learned from a peer.",
         reload_command()},
        may_be_connecting);
  }
}

void diagnose_silent_routes(Diagnoses& all, const Servers& servers, const Snapshot& now) {
  std::set<std::string> available;
  for (const auto* server : servers)
    available.insert(server->node);
  std::map<std::string, std::vector<std::string>> senders;  // by receiver
  for (const auto& [sender, receiver] : find_silent_routes(now)) {
    if (available.contains(sender) && available.contains(receiver))
      senders[receiver].push_back(sender);
  }
  for (const auto& [node, names] : senders)
    all.push_back({node,
                   Health::no_route,
                   fmt::format("{} receives nothing from {}, although the route is open",
                               node,
                               base::first_few(names, kMaxListedServers)),
                   "Their clients do not receive each other's messages. Check the network and the "
                   "firewalls between them."});
}

int count_pool_connections(const Sample& from, const Sample& to) {
  if (!from.routez) return 0;
  const auto& peers = from.routez->peers;
  const auto peer = std::ranges::find(peers, to.varz->server_id, &nats::RoutePeer::remote_id);
  return peer == peers.end() ? 0 : peer->in_pool;
}

// Each account uses one connection of the pool. After a network failure, a server may never
// reconnect all of them. Source: nats-server PR 7971.
void diagnose_route_pools(Diagnoses& all, BrokenRoutes& broken, const Servers& cluster) {
  for (auto one = cluster.begin(); one != cluster.end(); ++one) {
    for (const auto* other : Servers(one + 1, cluster.end())) {
      const auto [fewest, most] = std::minmax(
          {count_pool_connections(**one, *other), count_pool_connections(*other, **one)});
      const auto expected = expected_pool_size(*(*one)->varz, *other->varz);
      if (fewest == 0 || most >= expected) continue;
      const auto& node = (*one)->node;
      broken.push_back({node, other->node});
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

// Returns the members that are at one end of every broken route. Without one of them, the others
// still form a full mesh. The meta leader comes last, since its restart costs an election.
std::vector<std::string> find_common_ends(const plan::Plan& plan,
                                          const Snapshot& now,
                                          const BrokenRoutes& broken) {
  std::vector<std::string> ends;
  for (const auto& node : plan.nodes) {
    const auto has_node = [&](const auto& route) { return route.contains(node.name); };
    if (!broken.empty() && std::ranges::all_of(broken, has_node)) ends.push_back(node.name);
  }
  std::ranges::stable_partition(
      ends, [&](const auto& node) { return led_meta_group(now.nodes.at(node)) == nullptr; });
  return ends;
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

struct AvailableServers {
  Servers all;
  std::map<std::string, Servers> by_cluster;  // includes the clusters that have none
  bool has_unavailable = false;
};

AvailableServers find_available_servers(const plan::Plan& plan, const Snapshot& now) {
  AvailableServers servers;
  for (const auto* nodes : {&plan.nodes, &plan.excluded_nodes}) {
    for (const auto& node : *nodes) {
      auto& cluster = servers.by_cluster[plan.cluster_of(node)];
      if (diagnose(now, node.name).is_unavailable()) {
        servers.has_unavailable = true;
        continue;
      }
      servers.all.push_back(now.find(node.name));
      cluster.push_back(servers.all.back());
    }
  }
  return servers;
}

struct Links {
  Diagnoses problems;
  std::vector<std::string> restarts;  // see find_restarts_for_routes()
};

Links diagnose_links(const plan::Plan& plan, const Snapshot& now, const AvailableServers& servers) {
  std::set<std::string> down;
  for (const auto& [name, cluster] : servers.by_cluster) {
    if (cluster.empty()) down.insert(name);
  }

  Diagnoses all;
  BrokenRoutes broken;
  for (const auto& [name, cluster] : servers.by_cluster) {
    diagnose_routes(all, broken, cluster);
    diagnose_route_pools(all, broken, cluster);
    diagnose_gateways(all, cluster, down);
  }
  const auto without_silent_routes = all.size();
  diagnose_silent_routes(all, servers.all, now);
  if (servers.has_unavailable || all.size() > without_silent_routes ||
      !std::ranges::contains(all, Health::no_route, &Diagnosis::health))
    return {all, {}};

  const auto restarts = find_common_ends(plan, now, broken);
  for (auto& problem : all) {
    if (problem.health == Health::no_route && !restarts.empty())
      problem.command = {"To restart " + restarts.front() + " if the network is fine",
                         {"restart", "--only", restarts.front()}};
  }
  return {all, restarts};
}

struct MetaGroup {
  int size = 0;
  int available = 0;
  bool has_leader = false;
  bool can_lower_quorum = true;
  base::nanoseconds without_leader = base::nanoseconds::max();  // as all of its servers report
  Servers leaders = {};                                         // each with a majority
};

// A leader that is cut off also calls itself the leader for some seconds, but hears from no majority.
bool leads_majority(const Sample& server) {
  const auto* meta = led_meta_group(server);
  const auto& before = server.jetstream_before;
  if (meta == nullptr || !before || !before->jsz.meta_cluster ||
      before->jsz.meta_cluster->leader != meta->leader)
    return false;
  const auto heard = std::ranges::count_if(meta->replicas, [](const auto& peer) {
    return peer.active > base::nanoseconds() && peer.active < std::chrono::seconds(2);
  });
  return heard + 1 > meta->cluster_size / 2;
}

std::map<std::string, MetaGroup> find_meta_groups(const Servers& servers) {
  std::map<std::string, MetaGroup> groups;  // by domain
  for (const auto* server : servers) {
    if (!server->jetstream || !server->jetstream->jsz.meta_cluster) continue;
    const auto& meta = *server->jetstream->jsz.meta_cluster;
    auto& group = groups[domain_of(*server)];
    group.size = std::max(group.size, meta.cluster_size);
    ++group.available;
    group.has_leader |= !meta.leader.empty();
    group.can_lower_quorum &= rules::Behavior("meta-rescue").is_in(server->varz->version);
    group.without_leader = std::min(group.without_leader, server->without_meta_leader);
    if (leads_majority(*server)) group.leaders.push_back(server);
  }
  return groups;
}

// The sample of a former leader may only be older than that of its successor.
bool have_led_together(const Servers& leaders) {
  return leaders.size() > 1 && std::ranges::all_of(leaders, [&](const auto* one) {
           return std::ranges::all_of(leaders, [&](const auto* other) {
             return one->jetstream_before->taken <= other->jetstream->requested;
           });
         });
}

// Servers that elect a leader before they reach the others keep their own list of streams. Restarting
// one leader ends the split, but leaves its streams unknown to the other.
// Source: nats-server issue 3665; verified with 2.9.10.
Diagnosis diagnose_split(const std::string& domain,
                         const std::string& name,
                         const Servers& leaders) {
  std::vector<std::string> names;
  for (const auto* leader : leaders)
    names.push_back(leader->node);
  return {
      domain,
      Health::split_meta_group,
      fmt::format("{} has {} leaders: {}", name, names.size(), base::join(names, " and ")),
      "Each has its own list of streams. If this persists, back up the streams of the servers "
      "that were added last. Stop all of those servers, and move their store directories aside. "
      "Start them one at a time, each after the previous one is healthy, or they may elect their "
      "own leader again. Then restore their streams."};
}

// A peer's ID is a hash of its server_name, so three renamed servers leave six peers, and need a fourth
// vote. Verified with 2.10.27 and 2.12.15.
std::string remedy_for_lost_quorum(const MetaGroup& group, bool has_unavailable) {
  if (group.available >= group.size) return "Check the server logs for failed elections.";
  if (group.can_lower_quorum && group.available <= group.size / 2)
    return fmt::format(
        "It needs {} of its {} servers. Start the others. If they are permanently gone, name them "
        "in `natsctl repair --remove-peer`, which lowers the quorum.",
        group.size / 2 + 1,
        group.size);
  if (has_unavailable)
    return fmt::format("It needs {} of its {} servers.", group.size / 2 + 1, group.size);
  return fmt::format(
      "It needs {} of its {} peers, so waiting does not help. Start any server that is missing. A "
      "renamed server counts as a new peer: restore each old server_name, and restart that server. "
      "If that is not enough, add a server with an empty store under a name that you gave up.",
      group.size / 2 + 1,
      group.size);
}

// An election needs a majority of the peers, and their links.
void diagnose_meta_groups(Diagnoses& all, const Servers& servers, bool has_unavailable) {
  const bool has_broken_link = !std::ranges::all_of(all, &Diagnosis::is_transient);
  for (const auto& [domain, group] : find_meta_groups(servers)) {
    const auto name = "The JetStream meta group" + (domain.empty() ? "" : " of domain " + domain);
    if (!has_broken_link && have_led_together(group.leaders))
      all.push_back(diagnose_split(domain, name, group.leaders));
    if (group.has_leader) continue;
    const bool has_majority = group.available > group.size / 2;
    if (has_majority && !has_broken_link && group.without_leader < kMaxElectionTime) {
      all.push_back({domain, Health::electing, name + " has no leader", "Wait for the election."});
      continue;
    }
    all.push_back({domain,
                   Health::no_meta_quorum,
                   name + " has no leader, so streams and consumers cannot be created or changed",
                   has_majority && has_broken_link
                       ? "Restore the connections between the servers."
                       : remedy_for_lost_quorum(group, has_unavailable)});
  }
}

void diagnose_orphaned_consumers(Diagnoses& all, const Servers& servers, const Snapshot& now) {
  std::set<std::string> paths;
  for (const auto* server : servers)
    paths.merge(find_orphaned_consumers(now, *server));
  for (const auto& path : paths)
    all.push_back({path,
                   Health::consumer_orphaned,
                   "No server runs consumer " + path + ", so /healthz fails",
                   kOrphanedConsumerRemedy});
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

// A replica that could not open its Raft log calls itself the leader. Source: /jsz of 2.10.27.
bool lacks_leader(const RaftGroupView& consumer, const Snapshot& now) {
  return std::ranges::all_of(consumer.replicas, [&](const GroupReplica& replica) {
    const auto& health = now.nodes.at(replica.node).healthz;
    return replica.reported_leader().empty() ||
           (health && health->error.ends_with(kNoRaftNode) &&
            std::ranges::contains(find_unhealthy_assets(*health), consumer.path()));
  });
}

// A consumer runs on its leader. After a peer removal, its replicas may never elect one, although
// /healthz passes. Source: /jsz of 2.10.27, 2.12.15 and 2.14.5, with R1 consumers of an R3 stream.
void diagnose_leaderless_consumers(Diagnoses& all, const Snapshot& now) {
  const auto groups = shared_raft_groups(now);
  const auto previous = shared_raft_groups(now, SampleSelection::previous);
  for (const auto& [key, consumer] : *groups) {
    if (consumer.consumer.empty() || !lacks_leader(consumer, now) || consumer.is_forming() ||
        is_leaderless(groups->at(consumer.stream_key())))
      continue;
    const auto earlier = previous->find(key);
    if (earlier == previous->end() || !lacks_leader(earlier->second, now)) continue;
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

std::vector<std::string> find_restarts_for_routes(const plan::Plan& plan, const Snapshot& now) {
  return diagnose_links(plan, now, find_available_servers(plan, now)).restarts;
}

std::vector<Diagnosis> diagnose_cluster(const plan::Plan& plan, const Snapshot& now) {
  const auto servers = find_available_servers(plan, now);
  const auto& [available, by_cluster, has_unavailable] = servers;
  auto all = diagnose_links(plan, now, servers).problems;
  diagnose_meta_groups(all, available, has_unavailable);
  if (!has_unavailable && all.empty()) {
    diagnose_leaderless_consumers(all, now);
    diagnose_orphaned_consumers(all, available, now);
  }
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
  const auto drop_symptom = [&](Health cause, std::string_view error) {
    if (std::ranges::count(all, cause, &Diagnosis::health) == 0) return;
    std::erase_if(all, [&](const Diagnosis& one) {
      return one.is_about_server() && one.cause.ends_with(error);
    });
  };
  drop_symptom(Health::consumer_orphaned, "consumer not found");
  drop_symptom(Health::consumer_offline, kNoRaftNode);
  return all;
}

bool has_unconfirmed_problem(const plan::Plan& plan, const Snapshot& now) {
  Servers servers;
  for (const auto& [node, sample] : now.nodes) {
    if (!sample.varz) continue;
    servers.push_back(&sample);
    if (find_orphaned_consumers(now, sample, {}).size() >
        find_orphaned_consumers(now, sample).size())
      return true;
  }
  // A meta group with all of its peers is only electing, and so is one whose other servers are down.
  const auto may_have_lost_quorum = [&](const auto& domain) {
    const auto& group = domain.second;
    return !group.has_leader && group.available > group.size / 2 &&
           group.size > std::ssize(plan.nodes) + std::ssize(plan.excluded_nodes) &&
           group.without_leader < kMaxElectionTime;
  };
  return std::ranges::any_of(find_meta_groups(servers), may_have_lost_quorum) ||
         (find_silent_routes(now).empty() && !find_silent_routes(now, {}).empty());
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
