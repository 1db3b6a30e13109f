// SPDX-License-Identifier: Apache-2.0
#include "gates/recovery_watch.h"

#include "base/first_few.h"
#include "base/text.h"
#include "cluster/freshness.h"
#include "cluster/restart_risks.h"
#include "cluster/store_recovery.h"
#include "gates/jetstream_context.h"

#include <algorithm>
#include <limits>
#include <utility>

#include <fmt/core.h>

namespace gates {

namespace {

constexpr auto kStoreRecovered = std::numeric_limits<std::uint64_t>::max();

std::uint64_t shortfall(std::uint64_t actual, std::uint64_t wanted) {
  return wanted - std::min(actual, wanted);
}

std::uint64_t count_stored(const cluster::GroupReplica* replica) {
  if (!replica) return 0;
  if (!replica->consumer) return replica->stream->state.last_seq + replica->stream->state.messages;
  return replica->consumer->delivered.consumer_seq + replica->consumer->ack_floor.consumer_seq;
}

// A leader reports a new stream replica as current before the replica has copied the messages.
bool is_behind(const JetStreamContext& jetstream,
               const std::string& key,
               const cluster::RaftGroupView& group,
               const nats::RaftPeer& peer) {
  if (!replica_problem(jetstream, key, group, peer).empty()) return true;
  const auto* replica = group.consumer.empty() ? group.replica_on(peer.name) : nullptr;
  const auto earlier = replica ? leader_state_before(jetstream, key, *replica) : std::nullopt;
  return earlier && !cluster::has_reached(*replica, *earlier);
}

// A leader reports `active` as zero for a peer that it has never heard from.
bool is_out_of_contact(const nats::RaftPeer& peer) {
  return peer.offline || peer.active >= kGracePeriod ||
         (!peer.current && peer.active == base::nanoseconds());
}

std::string format_whole_seconds(base::nanoseconds duration) {
  return base::format_duration(std::chrono::floor<std::chrono::seconds>(duration));
}

}  // namespace

std::string Lag::describe() const {
  return fmt::format("{} cannot rejoin {}, and has made no progress for {}",
                     node,
                     base::first_few({names.rbegin(), names.rend()}, 1),
                     format_whole_seconds(without_progress));
}

// `peer` is the leader's view of the node, or nullptr if the group has no leader.
RecoveryWatch::Replica RecoveryWatch::measure(const cluster::RaftGroupView& group,
                                              const std::string& node,
                                              const nats::RaftPeer* peer) {
  const auto* own = group.replica_on(node);
  const bool is_silent = !peer || peer->offline || peer->active >= kMaxPeerSilence;
  Replica replica{
      .stream = cluster::path_of(group.stream_key()),
      .stored = count_stored(own),
      .missing = peer ? peer->lag : 0,
      .has_leader = peer != nullptr,
      .is_only_cut_off = is_silent && !group.is_in_memory(),
      // A replica knows no peers until it has replayed its Raft log.
      .is_out_of_contact = peer && is_out_of_contact(*peer) && own && !own->replicas().empty()};

  // The leader counts a snapshot as one Raft entry, however many messages remain to be copied.
  if (peer && group.consumer.empty()) {
    const auto& wanted = group.leader()->stream->state;
    replica.missing += shortfall(own ? own->stream->state.last_seq : 0, wanted.last_seq);
    replica.missing_bytes = shortfall(own ? own->stream->state.bytes : 0, wanted.bytes);
  }
  return replica;
}

// Returns the lagging replicas of each server.
std::map<std::string, RecoveryWatch::Replicas> RecoveryWatch::find_lagging(
    const GateContext& context, const JetStreamContext& jetstream) {
  std::map<std::string, Replicas> lagging;
  for (const auto& entry : *jetstream.groups) {
    const auto& key = entry.first;
    const auto& group = entry.second;
    const auto add = [&](const std::string& node, const nats::RaftPeer* peer) {
      if (cluster::is_known_unhealthy(context.plan, group) ||
          context.plan.policy.accept.covers(cluster::kStreamDamaged.id, group.path()) ||
          may_be_incomplete(jetstream, key))
        return;
      lagging[node][group.name()] = measure(group, node, peer);
    };
    if (const auto* leader = group.leader()) {
      for (const auto& peer : leader->replicas()) {
        if (is_behind(jetstream, key, group, peer)) add(peer.name, &peer);
      }
    } else {
      for (const auto& replica : group.replicas)
        add(replica.node, nullptr);
    }
  }

  for (const auto& [domain, members] : jetstream.domains) {
    const auto meta = meta_view(context, jetstream, members);
    if (!meta) continue;
    for (const auto& peer : meta.view->replicas) {
      if (!peer_problem(jetstream, peer, meta.leader).empty())
        lagging[peer.name]["the meta group"] = {.missing = peer.lag,
                                                .is_out_of_contact = is_out_of_contact(peer)};
    }
  }
  return lagging;
}

bool RecoveryWatch::observe(const GateContext& context) {
  const bool has_restored = observe_stores(context);
  return observe_replicas(context) || has_restored;
}

// Returns whether store recovery has advanced on any server. Starting, restoring a stream or
// consumer, and finishing each count as progress.
bool RecoveryWatch::observe_stores(const GateContext& context) {
  bool has_progressed = false;
  store_recovery_.clear();
  for (const auto& [node, sample] : context.now.nodes) {
    if (!sample.healthz) continue;
    auto& best = servers_[node].restored;
    auto restored = best > 0 ? kStoreRecovered : 0;
    if (cluster::is_recovering_store(sample)) {
      const auto& data = sample.jetstream;
      restored = 1 + (data ? data->jsz.streams + data->jsz.consumers : 0);
      store_recovery_ = cluster::describe_store_recovery(sample, context.now);
    }
    has_progressed |= restored > best;
    best = std::max(best, restored);
  }
  return has_progressed;
}

bool RecoveryWatch::observe_replicas(const GateContext& context) {
  const auto jetstream = make_jetstream_context(context);
  const bool is_complete = jetstream.unavailable.empty() && jetstream.disabled.empty();
  const auto previous = std::exchange(groups_, is_complete ? jetstream.groups : nullptr);
  const bool has_changed = is_complete && groups_ != previous;
  if (!has_changed) return false;

  sample_time_ = std::min(context.time, cluster::jetstream_time(jetstream.samples));
  auto lagging = find_lagging(context, jetstream);
  bool has_progressed = false;
  for (const auto& node : jetstream.members) {
    auto& server = servers_[node];
    if (!previous)
      server.last_movement = sample_time_;  // unobserved time does not count as a stall
    has_progressed |= update(server, std::move(lagging[node]));
  }
  return has_progressed;
}

bool RecoveryWatch::is_lasting(const Replica& replica) const {
  return sample_time_ - replica.lags_since >= kMaxPeerSilence;
}

// Returns whether the server has made progress.
bool RecoveryWatch::update(Server& server, Replicas lagging) const {
  bool has_progressed = false;
  for (const auto& [name, before] : server.lagging) {
    if (!is_lasting(before)) continue;
    // Add 1, so that becoming current counts as progress even if no entries were missing.
    const auto now = lagging.find(name);
    const auto distance = now == lagging.end() ? 0 : now->second.missing + 1;
    const auto distance_before = before.missing + 1;
    if (distance < distance_before || now->second.stored != before.stored)
      server.last_movement = sample_time_;

    // Twice the initial distance indicates a new catch-up, e.g. after the replica was reset.
    auto& record = server.records[name];
    if (distance_before / 2 >= record.first) record = {distance_before, distance_before};
    has_progressed |= distance < record.best;
    record.best = std::min(record.best, distance);
  }
  if (has_progressed) server.last_progress = sample_time_;

  server.missing_bytes = 0;
  for (auto& [name, replica] : lagging) {
    const auto before = server.lagging.find(name);
    replica.lags_since = before == server.lagging.end() ? sample_time_ : before->second.lags_since;
    server.missing_bytes += replica.missing_bytes;
  }
  if (server.missing_bytes >= server.bytes_to_copy) {
    server.bytes_to_copy = server.missing_bytes;
    server.copy_started = sample_time_;
  }
  server.lagging = std::move(lagging);
  return has_progressed;
}

Lag RecoveryWatch::lag_of(const std::string& node) const {
  Lag lag{.node = node, .is_only_cut_off = true};
  const auto server = servers_.find(node);
  if (!groups_ || server == servers_.end()) return lag;
  auto since = sample_time_;
  for (const auto& [name, replica] : server->second.lagging) {
    if (!is_lasting(replica)) continue;
    since = std::min(since, replica.lags_since);
    lag.names.insert(name);
    if (!replica.stream.empty()) lag.streams.insert(replica.stream);
    lag.is_only_cut_off &= replica.is_only_cut_off;
    lag.is_out_of_contact |=
        replica.is_out_of_contact && sample_time_ - replica.lags_since >= kGracePeriod;
  }
  lag.without_progress = sample_time_ - std::max(since, server->second.last_movement);
  return lag;
}

// The rate is net of new publishes, so that the estimate also holds under load.
std::string RecoveryWatch::describe_catch_up(const Server& server) const {
  const auto copied = server.bytes_to_copy - server.missing_bytes;
  const std::chrono::duration<double> elapsed = sample_time_ - server.copy_started;
  if (server.missing_bytes == 0 || copied == 0 || elapsed.count() <= 0)
    return base::count_of(server.lagging.size(), "replica") + " left";
  const auto rate = static_cast<double>(copied) / elapsed.count();
  const std::chrono::duration<double> left(static_cast<double>(server.missing_bytes) / rate);
  auto text = fmt::format("{} of {} at {}/s",
                          base::format_bytes(copied),
                          base::format_bytes(server.bytes_to_copy),
                          base::format_bytes(static_cast<std::uint64_t>(rate)));
  if (left < std::chrono::weeks(1))
    text +=
        ", about " + base::format_duration(std::chrono::ceil<std::chrono::seconds>(left)) + " left";
  return text;
}

std::string RecoveryWatch::describe() const {
  if (!groups_) return store_recovery_;
  for (const auto& [node, server] : servers_) {
    const bool follows_leader = std::ranges::any_of(server.lagging, [&](const auto& entry) {
      return entry.second.has_leader && is_lasting(entry.second);
    });
    if (follows_leader && server.last_progress > sample_time_ - kGracePeriod)
      return node + " is catching up: " + describe_catch_up(server);
  }
  return {};
}

}  // namespace gates
