// SPDX-License-Identifier: Apache-2.0
#include "gates/jetstream_context.h"

#include "cluster/store_recovery.h"
#include "findings/acceptances.h"

#include <algorithm>

#include <fmt/core.h>

// A snapshot is not atomic: each server answers /jsz at a different time, while applications keep
// publishing. Comparing a replica with a later sample of its leader would show lag that does not
// exist. leader_state_before() therefore uses the newest leader sample that was received before the
// replica's sample was requested. Messages published between the two samples can then only put the
// replica ahead.
namespace gates {

namespace {

// Max number of unhealthy groups reported by each condition.
constexpr std::size_t kMaxReportedGroups = 5;

// Returns why the sample's JetStream data is unusable, or an empty string. /jsz has its own poll
// interval, which is added to the maximum sample age.
std::string find_data_problem(const GateContext& context, const cluster::Sample& sample) {
  if (cluster::is_recovering_store(sample)) return "still recovering its store";
  if (!sample.jetstream)
    return "no /jsz" + (sample.error.empty() ? std::string() : ": " + sample.error);
  const auto age = context.time - sample.jetstream->taken;
  if (age <= context.plan.policy.gates.max_sample_age + sample.jetstream_interval) return {};
  return fmt::format("JetStream data is {} old", base::format_seconds(age));
}

void add_node(JetStreamContext& jetstream, const GateContext& context, const std::string& node) {
  const auto now = fresh_sample(context, node);
  if (!now) {
    jetstream.unavailable[node] = now.missing;
    return;
  }

  const auto before = context.before.find(node);
  const bool had_jetstream = before != context.before.end() && before->second.has_jetstream;
  const bool has_jetstream = cluster::has_jetstream(*now.sample);
  if (!had_jetstream && !has_jetstream) return;

  jetstream.members.push_back(node);
  const auto& data = now.sample->jetstream;
  if (cluster::is_clustered(*now.sample) || (data && data->jsz.meta_cluster))
    jetstream.domains[cluster::domain_of(*now.sample)].push_back(node);

  if (!has_jetstream) {
    jetstream.disabled[node] = "JetStream is no longer enabled";
    return;
  }
  if (auto problem = find_data_problem(context, *now.sample); !problem.empty()) {
    jetstream.unavailable[node] = std::move(problem);
  } else if (now.sample->jetstream->jsz.disabled) {
    jetstream.disabled[node] = "JetStream is disabled";
  }
}

// Returns whether the peer has restarted since the leader last heard from it. Uses only durations
// reported by the two servers, so their clocks need not agree.
bool has_restarted_since_contact(const JetStreamContext& jetstream,
                                 const nats::RaftPeer& peer,
                                 const std::string& leader) {
  const auto* sample = jetstream.samples.find(peer.name);
  if (!sample || !sample->varz) return false;
  const auto uptime = sample->varz->now - sample->varz->start;
  if (uptime <= base::nanoseconds()) return false;  // its clock was set back
  const auto contact = jetstream.samples.nodes.at(leader).jetstream->requested - peer.active;
  return contact < sample->taken - uptime;
}

std::string contact_problem(const JetStreamContext& jetstream,
                            const nats::RaftPeer& peer,
                            const std::string& leader) {
  if (peer.offline) return fmt::format("leader {} reports the peer as offline", leader);
  if (peer.pending)
    return fmt::format("leader {} reports the peer as pending, without a vote", leader);
  if (peer.active >= kMaxPeerSilence) {
    return fmt::format(
        "no contact with leader {} for {}", leader, base::format_seconds(peer.active));
  }
  if (has_restarted_since_contact(jetstream, peer, leader))
    return fmt::format("leader {} has not reported contact since the restart", leader);
  return {};
}

}  // namespace

JetStreamContext make_jetstream_context(const GateContext& context, const std::string& without) {
  JetStreamContext jetstream;
  for (const auto* node : expected_nodes(context)) {
    const auto* sample = context.now.find(node->name);
    if (node->name == without && sample && sample->is_port_closed())
      continue;  // the server is stopped
    add_node(jetstream, context, node->name);
  }
  for (const auto& node : jetstream.members) {
    if (!jetstream.is_unavailable(node)) jetstream.samples.nodes[node] = context.now.nodes.at(node);
  }
  jetstream.samples.cache = context.now.cache;
  jetstream.samples.removals = context.now.removals;
  jetstream.groups = cluster::shared_raft_groups(jetstream.samples);
  jetstream.before =
      cluster::shared_raft_groups(jetstream.samples, cluster::SampleSelection::previous);
  return jetstream;
}

std::vector<ConditionResult> check_jetstream(ConditionResults results,
                                             const JetStreamContext& jetstream,
                                             const std::string& expected,
                                             const JetStreamEvaluator& evaluate) {
  for (const auto& [node, reason] : jetstream.unavailable)
    results.unknown(node, reason, expected);
  if (!jetstream.unavailable.empty()) return results.take();
  if (jetstream.members.empty()) {
    results.met("", "no JetStream");
    return results.take();
  }
  const auto size_before = results.size();
  evaluate(results, jetstream);
  if (results.size() == size_before) results.met("", expected);
  return results.take();
}

MetaView meta_view(const GateContext& context,
                   const JetStreamContext& jetstream,
                   const std::vector<std::string>& members) {
  MetaView view;
  for (const auto& node : members) {
    if (jetstream.is_unavailable(node) || jetstream.disabled.contains(node)) continue;
    const auto& sample = context.now.nodes.at(node);
    const auto* meta = cluster::led_meta_group(sample);
    if (!meta) continue;
    if (view) return {};  // several servers claim to be the leader
    view = {.leader = node, .view = meta};
    const auto* earlier = sample.jetstream_before.get();
    if (earlier && earlier->jsz.meta_cluster &&
        earlier->jsz.meta_cluster->leader == sample.varz->server_name) {
      view.before = &*earlier->jsz.meta_cluster;
    }
  }
  return view;
}

std::string peer_problem(const JetStreamContext& jetstream,
                         const nats::RaftPeer& peer,
                         const std::string& leader) {
  if (auto problem = contact_problem(jetstream, peer, leader); !problem.empty()) return problem;
  if (!peer.current || peer.lag > 0) {
    return fmt::format("leader {} reports the peer as {}current, {} entries behind",
                       leader,
                       peer.current ? "" : "not ",
                       peer.lag);
  }
  return {};
}

std::string replica_problem(const JetStreamContext& jetstream,
                            const std::string& key,
                            const cluster::RaftGroupView& group,
                            const nats::RaftPeer& peer) {
  const auto& leader = group.leader()->node;
  auto problem = peer_problem(jetstream, peer, leader);
  if (problem.empty() || !contact_problem(jetstream, peer, leader).empty()) return problem;
  const auto* replica = group.replica_on(peer.name);
  const auto earlier = replica ? leader_state_before(jetstream, key, *replica) : std::nullopt;
  return earlier && cluster::has_reached(*replica, *earlier) ? "" : problem;
}

std::optional<cluster::GroupReplica> leader_state_before(const JetStreamContext& jetstream,
                                                         const std::string& key,
                                                         const cluster::GroupReplica& replica) {
  const auto at = jetstream.groups->find(key);
  const auto* leader = at == jetstream.groups->end() ? nullptr : at->second.leader();
  if (!leader) return std::nullopt;

  const auto was_complete = [&](const auto& data) {
    return data && data->taken < replica.sample->requested;
  };
  const auto& sample = jetstream.samples.nodes.at(leader->node);
  if (was_complete(sample.jetstream)) return *leader;

  auto earlier = sample.jetstream_earlier;
  earlier.insert(earlier.begin(), sample.jetstream_before);
  const auto match = std::find_if(earlier.begin(), earlier.end(), was_complete);
  if (match == earlier.end()) return std::nullopt;
  auto then = cluster::replica_in(at->second, leader->node, **match);
  return then && then->reported_leader() == leader->node ? then : std::nullopt;
}

bool may_be_incomplete(const JetStreamContext& jetstream, const std::string& key) {
  const auto& group = jetstream.groups->at(key);
  if (group.may_be_recreated() || group.is_forming()) return true;
  // Servers are polled at different times, so some may still report a deleted group.
  const auto previous = jetstream.before->find(key);
  return previous != jetstream.before->end() &&
         std::ranges::any_of(previous->second.replicas, [&](const cluster::GroupReplica& replica) {
           return !group.replica_on(replica.node);
         });
}

const cluster::JetStreamBaseline* find_first_baseline(const GateContext& context) {
  const auto at = context.before.find(cluster::kWholeCluster);
  return at != context.before.end() && at->second.jetstream ? &*at->second.jetstream : nullptr;
}

const cluster::JetStreamBaseline* find_jetstream_baseline(const GateContext& context) {
  const auto at = context.before.find(context.step.node);
  return at != context.before.end() && at->second.jetstream ? &*at->second.jetstream
                                                            : find_first_baseline(context);
}

void LimitedResults::add(const std::string& node,
                         const std::string& actual,
                         const std::string& expected,
                         const std::string& hint) {
  add({{}, node, ConditionStatus::not_met, actual, expected, hint});
}

void LimitedResults::add(const RiskyState& state,
                         const findings::Kind& risk,
                         const std::string& subject) {
  add({.condition = {},
       .node = state.node,
       .status = ConditionStatus::not_met,
       .actual = state.actual,
       .expected = state.expected,
       .hint = state.hint,
       .is_damage = state.persistence == RiskyState::Persistence::permanent,
       .risks = {findings::entry_for(risk.at(subject, {}))},
       .is_lasting = state.persistence == RiskyState::Persistence::lasting});
}

void LimitedResults::add(ConditionResult result) {
  if (++count_ <= kMaxReportedGroups) return results_.add(std::move(result));
  rest_.is_damage = rest_.is_damage || result.is_damage;
  rest_.is_lasting = rest_.is_lasting || result.is_lasting;
  rest_.risks.insert(rest_.risks.end(), result.risks.begin(), result.risks.end());
}

LimitedResults::~LimitedResults() {
  if (count_ <= kMaxReportedGroups) return;
  rest_.status = ConditionStatus::not_met;
  rest_.actual = fmt::format("and {} more", count_ - kMaxReportedGroups);
  rest_.expected = "none";
  results_.add(std::move(rest_));
}

}  // namespace gates
