// SPDX-License-Identifier: Apache-2.0
#include "checks/check_rescue.h"

#include "base/first_few.h"
#include "base/shell.h"
#include "base/text.h"
#include "base/wait.h"
#include "base/workers.h"
#include "checks/jetstream_checks.h"
#include "cluster/cluster_diagnosis.h"
#include "cluster/lost_quorum.h"
#include "net/port_check.h"
#include "platform/platform.h"
#include "playbook/repair.h"
#include "rules/behavior.h"

#include <algorithm>

#include <fmt/format.h>

namespace checks {

const findings::Kind kMetaRescue(
    {.id = "meta-rescue",
     .severity = findings::Severity::risk,
     .why = "If the lost servers are only cut off, the cluster splits into two that both accept "
            "writes.",
     .explanation =
         "Without a quorum, the meta group cannot remove a peer. natsctl therefore asks the "
         "remaining servers to lower the quorum to their own number, which {meta-rescue} can do. "
         "The servers raise it again once the peers are removed, or after five minutes.\n\nnatsctl "
         "has seen that no remaining server hears from the lost peers, and that none of them "
         "responds at a configured route. It cannot see behind a network partition, so make sure "
         "that they are off and stay off. Changes that only the lost servers had stored are "
         "lost.",
     .source = "nats-server server/raft.go, RescueQuorum; seen with 2.15.1"});

namespace {

const findings::Kind kPeerMayBeFrozen(
    {.id = "peer-may-be-frozen",
     .severity = findings::Severity::risk,
     .why = "If it wakes up after its removal, it deletes its streams.",
     .explanation = "A host that is gone accepts no connections. One that accepts them and then "
                    "sends nothing has a server that is stopped or overloaded, and whose data may "
                    "still be whole. A proxy in front of a dead server looks the same."});

// Longer than an election timeout, after which a peer that runs asks for votes.
// Source: nats-server server/raft.go, maxElectionTimeoutDefault.
constexpr auto kTimeOfSilence = std::chrono::seconds(10);
constexpr auto kRouteProbeTimeout = std::chrono::seconds(2);
constexpr std::size_t kMaxConcurrentProbes = 16;
constexpr std::size_t kMaxNamesOfRescue = 5;

std::vector<std::string> labels_of(const std::vector<cluster::MetaPeer>& peers) {
  std::vector<std::string> labels;
  labels.reserve(peers.size());
  for (const auto& peer : peers)
    labels.push_back(peer.label());
  std::ranges::sort(labels);
  return labels;
}

// The quorum must be lost throughout, because a server that has just started knows no leader either.
findings::Findings check_lasting_silence(const Input& input, const cluster::LostQuorum& group) {
  findings::Findings found;
  const auto is_refuted = [&] {
    const auto now = input.poller->fetch();
    const auto groups = cluster::find_lost_quorums(now);
    const auto same = std::ranges::find(groups, group.domain, &cluster::LostQuorum::domain);
    if (same == groups.end() || same->lost.size() != group.lost.size()) {
      found.push_back(kCannotRepair.at(
          group.domain, "The meta group has changed during the checks.", "Check again."));
      return true;
    }
    for (const auto& gone : same->lost) {
      if (gone.peer.active > base::nanoseconds() && gone.peer.active < kTimeOfSilence)
        found.push_back(kCannotRepair.at(
            gone.label(),
            "A remaining server heard from this peer recently, so it may still be running.",
            "Stop the server, then check again."));
    }
    return !found.empty() || std::ranges::all_of(same->survivors, [&](const auto& name) {
      return now.find(name)->without_meta_leader >= kTimeOfSilence;
    });
  };
  const auto is_over = base::wait_until(
      {"waiting to confirm that the meta group has lost its quorum", 3 * kTimeOfSilence},
      is_refuted);
  if (is_over && *is_over) return found;
  return {kCannotRepair.at(
      group.domain, "natsctl could not confirm that the quorum is lost.", "Check again.")};
}

// A server sends its name to whoever connects to its route port. natsctl may reach a peer that the
// survivors cannot.
findings::Findings check_routes_to_lost_peers(const Input& input,
                                              const cluster::LostQuorum& group) {
  std::vector<plan::Address> routes;
  for (const auto& name : group.survivors) {
    for (const auto& url : input.now.find(name)->varz->cluster.urls) {
      const auto route = plan::parse_address(url);
      if (route && !std::ranges::contains(routes, *route) &&
          !std::ranges::contains(input.plan.nodes, *route, &plan::Node::route))
        routes.push_back(*route);
    }
  }
  const auto infos = base::map_concurrently(routes, kMaxConcurrentProbes, [](const auto& route) {
    return net::fetch_server_info(route, kRouteProbeTimeout);
  });

  findings::Findings found;
  for (std::size_t i = 0; i < routes.size(); ++i) {
    const auto& info = infos[i];
    if (!info && info.error().code == base::ErrorCode::timeout)
      found.push_back(
          kPeerMayBeFrozen.at(routes[i].text(),
                              "This route port accepts connections, but no server answers.",
                              "Resume the server there, or end its process."));
    if (!info || std::ranges::none_of(group.lost, [&](const auto& gone) {
          return gone.is_named(info->server_name);
        }))
      continue;
    found.push_back(kCannotRepair.at(
        info->server_name,
        fmt::format("This server is running at {}, but is cut off from the others.",
                    routes[i].text()),
        "Restore its routes, or stop it."));
  }
  return found;
}

// The servers elect no leader for these until the lost peers are removed.
std::string describe_streams_without_quorum(const Input& input) {
  std::vector<std::string> paths;
  for (const auto& [key, group] : cluster::raft_groups(input.now)) {
    if (group.consumer.empty() && !group.leader()) paths.push_back(group.path());
  }
  if (paths.empty()) return {};
  return fmt::format(" The latest messages and acks of {} may be lost.",
                     base::first_few(paths, kMaxNamesOfRescue));
}

findings::Findings check_rescue_request(const Input& input, const cluster::LostQuorum& group) {
  findings::Findings found;
  const auto named = playbook::repair_options_of(input.steps).peers;
  for (const auto& gone : group.lost) {
    if (std::ranges::any_of(named, [&](const auto& name) { return gone.is_named(name); })) continue;
    found.push_back(kCannotRepair.at(
        gone.label(),
        "This meta group peer is not one of the running servers in the plan.",
        platform::missing_server_remedy(input.plan) + " If the server is permanently gone, use " +
            base::printed_command({"--remove-peer", base::join(labels_of(group.lost), ",")}) +
            "."));
  }
  return found;
}

// Returns the servers that cannot lower a lost quorum. They do not list their peers either.
std::vector<std::string> find_servers_without_rescue(const Input& input) {
  std::vector<std::string> names;
  for (const auto& problem : cluster::find_problems(input.plan, input.now)) {
    if (problem.health != cluster::Health::no_meta_quorum) continue;
    for (const auto& [name, sample] : input.now.nodes) {
      if (sample.jetstream && sample.varz && cluster::domain_of(sample) == problem.node &&
          rules::Behavior("meta-rescue").is_missing_in(sample.varz->version))
        names.push_back(name);
    }
  }
  return names;
}

findings::Findings check_lost_quorum(const Input& input, const cluster::LostQuorum& group) {
  findings::Findings found;
  for (const auto check :
       {check_rescue_request, check_routes_to_lost_peers, check_lasting_silence}) {
    findings::append(found, check(input, group));
    if (!findings::with_id(found, kCannotRepair.id).empty()) return found;
  }
  found.push_back(kMetaRescue.at(
      group.domain,
      fmt::format("The meta group has lost {} of its {} peers, and its quorum.{}",
                  group.lost.size(),
                  group.size(),
                  describe_streams_without_quorum(input)),
      fmt::format("Start enough of them if you can. Otherwise make sure that {} cannot come back.",
                  base::first_few(labels_of(group.lost), kMaxNamesOfRescue))));
  for (const auto& name : labels_of(group.lost))
    found.push_back(kOnlyReplicaOnPeer.at(
        name,
        "Without a meta leader, natsctl cannot tell which streams existed only on this peer."));
  return found;
}

}  // namespace

bool is_rescue(const Input& input) {
  return input.phase == CheckPhase::before_repair &&
         !playbook::repair_options_of(input.steps).peers.empty() &&
         (!cluster::find_lost_quorums(input.now).empty() ||
          !find_servers_without_rescue(input).empty());
}

findings::Findings check_rescue(const Input& input) {
  findings::Findings found;
  if (!is_rescue(input)) return found;
  for (const auto& name : find_servers_without_rescue(input)) {
    found.push_back(
        kCannotRepair.at(name,
                         "The meta group has no quorum, and only " +
                             rules::Behavior("meta-rescue").releases() + " can lower it.",
                         "Start servers with the names of the lost ones and empty stores."));
  }
  if (!found.empty()) return found;
  for (const auto& group : cluster::find_lost_quorums(input.now))
    findings::append(found, check_lost_quorum(input, group));
  return found;
}

}  // namespace checks
