// SPDX-License-Identifier: Apache-2.0
#include "base/shell.h"
#include "base/text.h"
#include "gates/jetstream_context.h"

#include <algorithm>
#include <iterator>

#include <fmt/core.h>

// Checks that JetStream runs on all nodes and that its meta group is complete. /healthz is not
// sufficient: it returns 200 on a server that was removed from the group and restarted, and on all
// remaining servers after the group lost its quorum (2.10.27 and 2.15.1, for 11 to 20 s and more).
namespace gates {

namespace {

using Names = std::vector<std::string>;

// Evaluates a condition for one domain.
using DomainEvaluator = std::function<void(
    ConditionResults&, const JetStreamContext&, const Names& members, const MetaView& meta)>;

std::vector<ConditionResult> check_domains(const std::string& condition,
                                           const GateContext& context,
                                           const std::string& expected,
                                           const DomainEvaluator& evaluate) {
  return check_jetstream(
      ConditionResults(condition),
      make_jetstream_context(context),
      expected,
      [&](ConditionResults& results, const JetStreamContext& jetstream) {
        for (const auto& [domain, members] : jetstream.domains)
          evaluate(results, jetstream, members, meta_view(context, jetstream, members));
      });
}

void check_enabled(ConditionResults& results, const JetStreamContext& jetstream) {
  for (const auto& [node, reason] : jetstream.disabled)
    results.not_met(node, reason, "JetStream enabled");
}

std::vector<ConditionResult> jetstream_enabled(const GateContext& context) {
  auto jetstream = make_jetstream_context(context);
  for (auto* problems : {&jetstream.unavailable, &jetstream.disabled})
    std::erase_if(*problems,
                  [&](const auto& entry) { return is_ignored_node(context, entry.first); });
  return check_jetstream(ConditionResults("jetstream-enabled"),
                         jetstream,
                         "JetStream is still enabled",
                         check_enabled);
}

std::string reported_meta_leader(const GateContext& context, const std::string& node) {
  const auto& jsz = context.now.nodes.at(node).jetstream;
  return jsz && jsz->jsz.meta_cluster ? jsz->jsz.meta_cluster->leader : "";
}

void check_reported_leaders(ConditionResults& results,
                            const GateContext& context,
                            const Names& members,
                            const MetaView& meta) {
  const auto expected = meta ? "the meta leader " + meta.leader
                             : std::string("a meta leader among the servers in the plan");
  for (const auto& node : members) {
    const auto reported = reported_meta_leader(context, node);
    if (meta && reported == meta.leader) continue;
    results.not_met(
        node, reported.empty() ? "no meta leader" : "the meta leader " + reported, expected);
  }
}

std::vector<ConditionResult> meta_leader_agreed(const GateContext& context) {
  return check_domains("meta-leader-agreed",
                       context,
                       "all servers report the same meta leader",
                       [&](auto& results, const auto&, const auto& members, const auto& meta) {
                         check_reported_leaders(results, context, members, meta);
                       });
}

void add_missing_leader(ConditionResults& results) {
  results.not_met("",
                  "no server in this plan is the meta leader",
                  "a meta leader among the servers in the plan");
}

// A permanently lost peer counts toward the quorum until it is removed. Removing a peer that is
// only offline drops its replicas from all groups, and its R1 streams are recreated empty.
// A repair must name all missing peers at once.
std::string unexpected_peers_hint(const std::vector<nats::RaftPeer>& peers) {
  Names labels;
  for (const auto& peer : peers)
    labels.push_back(peer.has_name() ? peer.name : peer.peer);
  const auto& first = peers.front();
  const auto subject = peers.size() > 1   ? "one of " + base::join(labels, ", ")
                       : first.has_name() ? first.name
                                          : "the server with peer ID " + first.peer;
  return fmt::format(
      "if {} still exists, start it, because removing it would leave its R1 streams empty; if {} "
      "gone permanently and all other servers are running, remove {} with {}",
      subject,
      peers.size() > 1 ? "they are" : "it is",
      peers.size() > 1 ? "them" : "it",
      base::printed_command({"natsctl", "repair", "--remove-peer", base::join(labels, ",")}));
}

// Returns hints for peers that are not members, and for members that are not peers.
std::string peer_mismatch_hints(const plan::Plan& plan,
                                const Names& members,
                                const nats::MetaCluster& meta) {
  std::vector<std::string> hints;
  std::vector<nats::RaftPeer> unexpected;
  Names missing = members;
  std::erase(missing, meta.leader);
  for (const auto& peer : meta.replicas) {
    // A server of the plan has its own diagnosis.
    if (!std::ranges::contains(members, peer.name) && !plan.is_member(peer.name))
      unexpected.push_back(peer);
    std::erase(missing, peer.name);
  }
  if (!unexpected.empty()) hints.push_back(unexpected_peers_hint(unexpected));
  if (!missing.empty()) hints.push_back("restart " + join_names(missing));
  if (hints.empty() && meta.replicas.size() + 1 == members.size())
    hints.push_back("the leader counts its peers wrongly; check the log of " + meta.leader);
  return base::join(hints, "; ");
}

// Also detects a temporary node that joined the meta group, even if it has since been stopped.
std::vector<ConditionResult> meta_peers_match(const GateContext& context) {
  return check_domains(
      "meta-peers-match",
      context,
      "the meta group consists of all JetStream-enabled servers",
      [&](ConditionResults& results,
          const JetStreamContext&,
          const Names& members,
          const MetaView& meta) {
        if (!meta) return add_missing_leader(results);
        std::vector<std::string> names = {meta.leader};
        for (const auto& peer : meta.view->replicas)
          names.push_back(peer.name);
        std::sort(names.begin(), names.end());
        auto expected = members;
        std::sort(expected.begin(), expected.end());
        // After a crash, a leader may keep a size that is one too small. Only the quorum depends on
        // it. Source: nats-server server/raft.go, adjustClusterSizeAndQuorum.
        const bool has_expected_quorum =
            static_cast<std::size_t>(meta.view->cluster_size) / 2 == expected.size() / 2;
        if (has_expected_quorum && names == expected) return;

        results.not_met(
            meta.leader,
            fmt::format("leads a meta group of {}: {}", meta.view->cluster_size, join_names(names)),
            fmt::format("{}: {}", members.size(), join_names(members)),
            peer_mismatch_hints(context.plan, members, *meta.view));
      });
}

const nats::RaftPeer* find_meta_peer(const nats::MetaCluster* meta, const std::string& name) {
  if (!meta) return nullptr;
  for (const auto& peer : meta->replicas) {
    if (peer.name == name) return &peer;
  }
  return nullptr;
}

// Returns whether the peer is reachable and its lag has decreased since the previous poll. Unlike
// for a stream, there is no data to compare.
bool has_decreasing_lag(const nats::RaftPeer& peer, const nats::MetaCluster* before) {
  const auto* earlier = find_meta_peer(before, peer.name);
  return !peer.offline && peer.active < kMaxPeerSilence && earlier && peer.lag < earlier->lag;
}

std::vector<ConditionResult> meta_peers_current(const GateContext& context) {
  const std::string expected = "every meta group peer is current";
  return check_domains(
      "meta-peers-current",
      context,
      expected,
      [&](ConditionResults& results,
          const JetStreamContext& jetstream,
          const Names& members,
          const MetaView& meta) {
        if (!meta) return add_missing_leader(results);
        for (const auto& node : members) {
          if (node != meta.leader && !find_meta_peer(meta.view, node))
            results.not_met(
                node, fmt::format("not listed as a peer by meta leader {}", meta.leader), expected);
        }

        for (const auto& peer : meta.view->replicas) {
          const auto problem = peer_problem(jetstream, peer, meta.leader);
          if (!peer.has_name() || (!problem.empty() && !has_decreasing_lag(peer, meta.before)))
            results.not_met(peer.name,
                            "meta group: " + (problem.empty() ? "a peer without a name" : problem),
                            expected);
        }
      });
}

}  // namespace

std::vector<Condition> jetstream_enabled_conditions() {
  return {
      blaming_change({"jetstream-enabled",
                      "JetStream is enabled on every server where it was enabled before",
                      jetstream_enabled,
                      "the server is draining or was removed from the meta group; check its log"})};
}

std::vector<Condition> jetstream_meta_conditions() {
  return {{"meta-leader-agreed",
           "all servers report the same meta leader, including the leader itself",
           meta_leader_agreed,
           "an election takes up to 20s and requires a majority of the meta group"},
          {"meta-peers-match",
           "the meta group contains every JetStream-enabled server and no others",
           meta_peers_match},
          {"meta-peers-current",
           "the meta leader reports every peer as current and active within 3 s",
           meta_peers_current}};
}

}  // namespace gates
