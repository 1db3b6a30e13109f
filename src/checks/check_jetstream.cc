// SPDX-License-Identifier: Apache-2.0
#include "base/text.h"
#include "checks/check_rescue.h"
#include "checks/cluster_checks.h"
#include "checks/gate_preview.h"
#include "checks/jetstream_checks.h"
#include "checks/stream_plan.h"
#include "cluster/affected_groups.h"
#include "cluster/restart_risks.h"
#include "gates/jetstream_context.h"
#include "playbook/repair.h"
#include "playbook/replacement.h"

#include <algorithm>
#include <set>

#include <fmt/core.h>

namespace checks {

namespace {

const findings::Kind kJetStreamUnknown(
    {.id = "jetstream-unknown",
     .severity = findings::Severity::error,
     .why = "natsctl cannot tell which streams depend on this server.",
     .explanation = "JetStream is enabled on the server, but /jsz did not respond, or listed fewer "
                    "accounts or streams than it counts. With a large number of streams or "
                    "consumers, the request can take several seconds."});

const findings::Kind kMetaGroupUnhealthy(
    {.id = "meta-group-unhealthy",
     .severity = findings::Severity::error,
     .why = "A restart could leave JetStream without a quorum.",
     .explanation = "The meta group places streams and serves the JetStream API. Before a run, all "
                    "of its servers must have JetStream enabled and agree on a leader, and the "
                    "group must have no extra peers."});

const nats::MetaCluster* meta_group_of(const cluster::Sample& sample) {
  const auto* jsz = sample.jetstream ? &sample.jetstream->jsz : nullptr;
  return jsz && jsz->meta_cluster ? &*jsz->meta_cluster : nullptr;
}

// Returns the running servers of the meta group that are not in the plan.
std::vector<std::string> unlisted_meta_peers(const plan::Plan& plan, const cluster::Snapshot& now) {
  std::set<std::string> names;
  for (const auto& [node, sample] : now.nodes) {
    const auto* meta = meta_group_of(sample);
    if (meta && !meta->leader.empty()) names.insert(meta->leader);
    if (!cluster::led_meta_group(sample)) continue;
    for (const auto& peer : meta->replicas) {
      if (peer.has_name() && !peer.offline && peer.active < gates::kMaxPeerSilence)
        names.insert(peer.name);
    }
  }

  for (const auto* list : {&plan.nodes, &plan.excluded_nodes}) {
    for (const auto& node : *list)
      names.erase(node.name);
  }
  if (plan.temp_node) names.erase(plan.temp_node->node.name);  // covered by meta-peers-match
  return {names.begin(), names.end()};
}

bool has_two_server_meta_group(const cluster::Snapshot& now) {
  return std::any_of(now.nodes.begin(), now.nodes.end(), [](const auto& node) {
    const auto* meta = cluster::led_meta_group(node.second);
    return meta != nullptr && meta->cluster_size == 2 && meta->replicas.size() < 2;
  });
}

// Reports unmet conditions. Skips unknown results, since other findings cover servers without data,
// and damage, which check_damage() reports.
void add_unmet_conditions(findings::Findings& found,
                          const std::vector<std::string>& conditions,
                          const Input& input) {
  for (const auto& result : preview_gate(conditions, input.plan, input.now)) {
    if (result.status == gates::ConditionStatus::not_met && !result.is_damage && !result.is_lasting)
      found.push_back(to_finding(kMetaGroupUnhealthy, result));
  }
}

bool has_peer_among(const cluster::RaftGroupView& group, const std::vector<std::string>& servers) {
  return std::ranges::any_of(
      servers, [&](const auto& server) { return cluster::is_peer_of(group, server); });
}

void add_unhealthy_groups(findings::Findings& found, const Input& input) {
  const auto& now = input.now;
  const auto leaving = playbook::replacement_of(input.steps).all();
  gates::JetStreamContext jetstream;
  jetstream.groups = cluster::shared_raft_groups(now);
  jetstream.before = cluster::shared_raft_groups(now, cluster::SampleSelection::previous);
  for (const auto& [key, group] : *jetstream.groups) {
    if (gates::may_be_incomplete(jetstream, key)) continue;
    const auto* leader = group.leader();
    const bool is_being_moved = leader && has_peer_among(group, leaving) &&
                                std::ssize(leader->replicas()) >= group.expected_replicas();
    if (is_being_moved) continue;  // by an earlier attempt

    // Source: nats-server PR 8464
    if (group.expected_replicas() > 1 && group.storage() != cluster::Storage::replicated) {
      if (group.consumer.empty() && is_restarted(input, group.replicas.front().node))
        found.push_back(cluster::kStoreNotPersistent.at(
            group.path(),
            fmt::format("The stream is configured for {} replicas on a standalone server, which "
                        "will not load it after a restart.",
                        group.expected_replicas()),
            "Scale the stream to one replica."));
    } else if (!leader) {
      found.push_back(cluster::kStreamUnhealthy.at(
          group.path(),
          "The Raft group has no leader.",
          "Start the servers that host its replicas, then check again."));
    } else if (const auto replicas = std::ssize(leader->replicas()) + 1;
               replicas != group.expected_replicas()) {
      found.push_back(cluster::kStreamUnhealthy.at(
          group.path(),
          fmt::format(
              "The Raft group has {} of its {} replicas.", replicas, group.expected_replicas()),
          "Wait until the stream has finished moving or scaling, or add the missing server."));
    }
  }
}

}  // namespace

findings::Findings check_jetstream(const Input& input) {
  if (has_outage(input)) return {};
  findings::Findings found;
  for (const auto& [node, sample] : input.now.nodes) {
    if (cluster::has_jetstream(sample) && !sample.jetstream)
      found.push_back(
          kJetStreamUnknown.at(node,
                               "The server's JetStream state is unknown: " + sample.error + ".",
                               "Run the check again."));
  }
  if (!found.empty() || is_rescue(input)) return found;

  auto others = unlisted_meta_peers(input.plan, input.now);
  for (const auto& peer : playbook::repair_options_of(input.steps).peers)
    std::erase(others, peer);
  if (!others.empty()) {
    for (const auto& server : others)
      found.push_back(kUnlistedServers.at(
          server,
          "This server is in the JetStream meta group, but not in the plan.",
          "Pass the server's host or URL, or add the server to `nodes` in the plan."));
    return found;
  }

  add_unmet_conditions(found, {"jetstream-enabled", "meta-leader-agreed"}, input);
  // A repair or a replacement may be about to remove a peer.
  if (playbook::operation_of(input.steps).is_rolling)
    add_unmet_conditions(found, {"meta-peers-match"}, input);
  add_unhealthy_groups(found, input);

  const bool restarts_a_node = std::ranges::any_of(
      input.nodes, [&](const plan::Node* node) { return is_restarted(input, node->name); });
  if (restarts_a_node && has_two_server_meta_group(input.now))
    found.push_back(
        cluster::kJetStreamApiOffline.at("",
                                         "The JetStream meta group has only two servers.",
                                         "Add a third server with JetStream."));
  return found;
}

}  // namespace checks
