// SPDX-License-Identifier: Apache-2.0
#include "gates/rejoin_watch.h"

#include "base/first_few.h"
#include "cluster/restart_risks.h"
#include "gates/jetstream_context.h"

#include <algorithm>
#include <optional>

#include <fmt/core.h>

namespace gates {

namespace {

struct LaggingReplica {
  std::string stream = {};  // empty: of the meta group
  std::uint64_t stored = 0;
  std::uint64_t missing = 0;
  bool is_only_cut_off = false;
};

const nats::RaftPeer* find_peer(const std::vector<nats::RaftPeer>& peers, const std::string& node) {
  const auto at = std::ranges::find(peers, node, &nats::RaftPeer::name);
  return at == peers.end() ? nullptr : &*at;
}

std::uint64_t count_stored(const cluster::GroupReplica* replica) {
  if (!replica) return 0;
  if (!replica->consumer) return replica->stream->state.last_seq + replica->stream->state.messages;
  return replica->consumer->delivered.consumer_seq + replica->consumer->ack_floor.consumer_seq;
}

std::optional<LaggingReplica> find_lagging_replica(const GateContext& context,
                                                   const JetStreamContext& jetstream,
                                                   const std::string& key) {
  const auto& group = jetstream.groups->at(key);
  const auto* own = group.replica_on(context.step.node);
  const auto* leader = group.leader();
  const auto* peer = leader ? find_peer(leader->replicas(), context.step.node) : nullptr;
  const bool lags =
      leader ? peer && !replica_problem(jetstream, key, group, *peer).empty() : own != nullptr;
  if (!lags || cluster::is_known_unhealthy(context.plan, group) ||
      context.plan.policy.accept.covers(cluster::kStreamDamaged.id, group.path()) ||
      may_be_incomplete(jetstream, key))
    return std::nullopt;
  const bool is_silent = !peer || peer->offline || peer->active >= kMaxPeerSilence;
  return LaggingReplica{.stream = cluster::path_of(group.stream_key()),
                        .stored = count_stored(own),
                        .missing = peer ? peer->lag : 0,
                        .is_only_cut_off = is_silent && !group.is_in_memory()};
}

// By the name of the group.
std::map<std::string, LaggingReplica> find_lagging_replicas(const GateContext& context) {
  std::map<std::string, LaggingReplica> lagging;
  const auto jetstream = make_jetstream_context(context);
  if (!jetstream.unavailable.empty() || !jetstream.disabled.empty()) return lagging;
  for (const auto& [key, group] : *jetstream.groups) {
    if (auto replica = find_lagging_replica(context, jetstream, key))
      lagging[group.name()] = *std::move(replica);
  }
  for (const auto& [domain, members] : jetstream.domains) {
    const auto meta = meta_view(context, jetstream, members);
    const auto* peer = meta ? find_peer(meta.view->replicas, context.step.node) : nullptr;
    if (peer && !peer_problem(jetstream, *peer, meta.leader).empty())
      lagging["the meta group"] = {.missing = peer->lag};
  }
  return lagging;
}

}  // namespace

std::string Lag::describe() const {
  return fmt::format(
      "{} cannot rejoin {}, and has made no progress for {}",
      node,
      base::first_few({names.rbegin(), names.rend()}, 1),
      base::format_duration(std::chrono::floor<std::chrono::seconds>(without_progress)));
}

Lag RejoinWatch::observe(const GateContext& context) {
  const auto replicas = find_lagging_replicas(context);
  for (const auto& [name, before] : lagging_) {
    const auto now = replicas.find(name);
    const bool has_advanced = now == replicas.end() || now->second.stored != before.stored ||
                              now->second.missing < before.missing;
    if (has_advanced && context.time - before.lags_since >= kMaxPeerSilence)
      last_progress_ = context.time;
  }
  std::erase_if(lagging_, [&](const auto& entry) { return !replicas.contains(entry.first); });
  Lag lag{.node = context.step.node, .is_only_cut_off = true};
  auto oldest = context.time;
  for (const auto& [name, replica] : replicas) {
    auto& position = lagging_.try_emplace(name, Position{context.time}).first->second;
    position = {position.lags_since, replica.stored, replica.missing};
    oldest = std::min(oldest, position.lags_since);
    if (context.time - position.lags_since < kMaxPeerSilence) continue;
    lag.names.insert(name);
    if (!replica.stream.empty()) lag.streams.insert(replica.stream);
    lag.is_only_cut_off = lag.is_only_cut_off && replica.is_only_cut_off;
  }
  lag.without_progress = context.time - std::max(oldest, last_progress_);
  return lag;
}

}  // namespace gates
