// SPDX-License-Identifier: Apache-2.0
#include "playbook/replacement.h"

#include "actions/action_factories.h"
#include "actions/clients/lame_duck_mode.h"
#include "actions/clients/reconnects.h"
#include "actions/common/server.h"
#include "actions/jetstream/health_checks.h"
#include "actions/jetstream/meta_peers.h"
#include "actions/jetstream/replica_readings.h"
#include "actions/jetstream/replicas.h"
#include "actions/step_down.h"
#include "base/first_few.h"
#include "base/text.h"
#include "cluster/affected_groups.h"
#include "cluster/io/orphaned_streams.h"
#include "cluster/offline_peers.h"
#include "cluster/replica_comparison.h"
#include "platform/machine.h"

#include <algorithm>
#include <ranges>

#include <fmt/core.h>

// move-streams and retire-server are the steps of `natsctl replace`. cancel-moves and
// reinstate-server undo them.
//
// Removing a peer discards its replicas. Its R1 streams are recreated empty, which /healthz does
// not report. Each stream is therefore moved first: JetStream adds a replica, lets it catch up, and
// drops the old one, even if natsctl exits. The server is stopped only when it has no replicas.
// Until then, JetStream may place new streams on it, since natsctl does not edit its tags.
// Source: nats-server server/jetstream_api.go, jsLeaderServerStreamMoveRequest.
namespace actions {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

// ---- move-streams

Result<base::Json> request_move(const Context& context,
                                const std::string& verb,
                                const cluster::RaftGroupView& stream,
                                const base::Json& payload = {}) {
  return TRY(context.system())
      ->request(
          fmt::format("$JS.API.ACCOUNT.STREAM.{}.{}.{}", verb, stream.account_id(), stream.stream),
          payload);
}

class Evacuation {
 public:
  Evacuation(Context& context, std::string server)
      : context_(context), server_(std::move(server)), progress_at_(context.clock.now()) {}

  Result<void> run() {
    TRY(check_sources());
    const cluster::Poller::ScalingGuard guard(context_.poller);
    base::Wait wait{.interval = std::chrono::milliseconds(200)};
    TRY(context_.wait_until(wait, [&] { return advance(wait.progress); }));
    if (requested_.empty()) return {};
    TRY(require_success(
        wait_for_replicas(context_, keys_of(requested_), context_.plan.policy.gates.timeout)));
    context_.add_note(fmt::format("moved {} ({}) off {}",
                                  base::count_of(requested_.size(), "stream"),
                                  base::format_bytes(total_bytes()),
                                  server_));
    return {};
  }

 private:
  // More concurrent moves would only slow each other down and delay meta group elections.
  static constexpr std::size_t kMaxMoves = 16;
  // A request may be lost in an election.
  static constexpr auto kRepeatAfter = std::chrono::seconds(5);

  // Checks that the leaders have all messages, since a move replaces a replica with a leader's
  // copy.
  Result<void> check_sources() {
    const auto now = TRY(poll_all_streams(context_));
    const auto groups = cluster::raft_groups(now);
    std::map<std::string, std::string> leaders;
    for (const auto* stream : cluster::streams_on(groups, server_)) {
      if (stream->leader() && !is_moving(*stream)) leaders[stream->key()] = stream->leader()->node;
    }
    return require_success(find_differing_streams(context_, leaders, kRepeatAfter));
  }

  // Requests the moves that are due. Returns true once the server has no streams left.
  Result<bool> advance(std::string& progress) {
    const auto now = TRY(poll_all_streams(context_));
    const auto groups = cluster::raft_groups(now);
    const auto streams = cluster::streams_on(groups, server_);
    if (streams.empty()) return true;

    const auto is_exposed = [&](const cluster::RaftGroupView* stream) {
      return !requested_.contains(stream->key()) &&
             is_exposed_to_health_checks(now, *stream, server_);
    };
    if (std::ranges::any_of(streams | std::views::take(kMaxMoves), is_exposed))
      TRY(wait_for_gap_in_health_checks(context_, server_));

    std::uint64_t left = 0;
    std::vector<std::string> names;
    for (const auto* stream : streams) {
      if (names.size() < kMaxMoves) request_if_due(now, groups, *stream);
      names.push_back(stream->path());
      left += bytes_left(*stream);
    }

    const auto done = total_bytes() - std::min(left, total_bytes());
    progress = fmt::format("moving {} away from {}: {} of {}",
                           base::first_few(names, 2),
                           server_,
                           base::format_bytes(done),
                           base::format_bytes(total_bytes()));
    TRY(check_progress(streams, left, progress));
    return false;
  }

  // Estimates the bytes left to copy, assuming that the smallest replica is the new one.
  std::uint64_t bytes_left(const cluster::RaftGroupView& stream) {
    const auto bytes = [](const cluster::GroupReplica& one) { return one.stream->state.bytes; };
    const auto [least, most] = std::ranges::minmax(stream.replicas, {}, bytes);
    bytes_[stream.key()] = bytes(most);
    if (!stream.replica_on(server_)) return 0;
    return is_moving(stream) ? bytes(most) - bytes(least) : bytes(most);
  }

  std::uint64_t total_bytes() const {
    std::uint64_t total = 0;
    for (const auto& [key, bytes] : bytes_)
      total += bytes;
    return total;
  }

  static bool is_moving(const cluster::RaftGroupView& stream) {
    return std::ssize(stream.replicas) > stream.expected_replicas();
  }

  void request_if_due(const cluster::Snapshot& now,
                      const cluster::RaftGroups& groups,
                      const cluster::RaftGroupView& stream) {
    const auto time = context_.clock.now();
    const auto [last, is_first] = requested_.try_emplace(stream.key(), time - kRepeatAfter);
    if (is_moving(stream) || !stream.replica_on(server_) || time - last->second < kRepeatAfter)
      return;
    if (const auto damage = cluster::compare_replicas(now, groups, stream).damage;
        damage || !stream.leader()) {
      refusal_ = stream.path() + (damage ? ": " + damage->describe() : " has no leader");
      return;
    }
    last->second = time;
    const auto moved =
        request_move(context_, "MOVE", stream, base::Json::object({{"server", server_}}));
    if (!moved) refusal_ = stream.path() + ": " + moved.error().what;
  }

  // Fails after the gate timeout without progress, or sooner if all remaining moves are refused.
  Result<void> check_progress(const std::vector<const cluster::RaftGroupView*>& streams,
                              std::uint64_t left,
                              const std::string& progress) {
    const auto time = context_.clock.now();
    const std::pair state(streams.size(), left);
    if (state < least_left_) std::tie(least_left_, progress_at_) = std::tie(state, time);
    const bool is_refused = !refusal_.empty() && std::ranges::none_of(streams, [](auto* one) {
      return is_moving(*one);
    });
    if (!is_refused) refused_since_ = time;
    if (time - refused_since_.value_or(time) > 4 * kRepeatAfter)
      return Error(ErrorCode::refused, "cannot move " + refusal_);
    if (!refused_since_) refused_since_ = time;
    const auto timeout = context_.plan.policy.gates.timeout;
    if (time - progress_at_ <= timeout) return {};
    return Error(
        ErrorCode::timeout,
        fmt::format("no progress for {} while {}", base::format_duration(timeout), progress));
  }

  Context& context_;
  const std::string server_;
  std::map<std::string, base::Time> requested_;                    // last request, by stream
  std::map<std::string, std::uint64_t> bytes_;                     // by stream
  std::pair<std::size_t, std::uint64_t> least_left_{SIZE_MAX, 0};  // streams and bytes
  base::Time progress_at_;
  std::string refusal_;  // the latest one
  std::optional<base::Time> refused_since_;
};

// May be needed more than once: a removed server disables JetStream, fails its probes, is
// restarted, and rejoins after five minutes.
Result<void> take_out_of_meta_group(Context& context, const std::string& name) {
  const auto now = context.poller.fetch();
  const auto* sample = now.find(name);
  if (sample == nullptr || !sample->varz || cluster::has_left_meta_group(now, name)) return {};
  TRY(Evacuation(context, name).run());

  auto part = context.step;
  part.node = name;
  auto node_context = context_for(context, part);
  std::optional<cluster::MetaPeer> peer;
  TRY(retry(context, context.plan.policy.gates.timeout, [&]() -> Result<void> {
    TRY(move_leaders_away(node_context));
    TRY(Evacuation(context, name).run());  // a new stream may have been placed on it
    peer = cluster::find_follower(context.poller.cached(), name);
    return peer ? Result<void>() : Error(ErrorCode::timeout, "waiting for a new meta leader");
  }));
  return remove_meta_peer(context, *peer);
}

Result<void> move_all_streams(Context& context) {
  const auto servers = playbook::replacement_of(context.step);
  for (const auto& name : servers.ahead)
    TRY(take_out_of_meta_group(context, name));
  return Evacuation(context, servers.leaving).run();
}

// ---- cancel-moves

// A move never completes if its target server dies, which leaves an R1 stream without a leader.
// That server may be down, so this does not wait for all servers to report.
Result<void> cancel_moves_from(Context& context, const std::string& server) {
  GroupKeys canceled;
  TRY(retry(context, context.plan.policy.gates.timeout, [&]() -> Result<void> {
    const auto now = context.poller.fetch();
    Result<void> result;
    for (const auto& [key, stream] : cluster::raft_groups(now)) {
      const auto* own = stream.replica_on(server);
      if (!stream.consumer.empty() || !own) continue;
      if (std::ssize(own->replicas()) >= stream.expected_replicas()) {
        const auto requested = request_move(context, "CANCEL_MOVE", stream);
        if (requested) canceled.insert(key);
        result = requested
                     ? Error(ErrorCode::timeout, "the move is still in progress").in(stream.path())
                     : Error(requested.error()).in("cannot cancel the move of " + stream.path());
      } else if (canceled.contains(key) && !stream.leader()) {
        result = Error(ErrorCode::timeout, stream.path() + " has no leader");
      }
    }
    return result;
  }));
  if (!canceled.empty())
    context.add_note(fmt::format("{} stays on {}", name_groups(canceled), server));
  return {};
}

Result<void> cancel_all_moves(Context& context) {
  for (const auto& server : playbook::replacement_of(context.step).all())
    TRY(cancel_moves_from(context, server));
  return {};
}

// ---- retire-server

// Returns the meta group peer with this name, provided that its server no longer responds.
std::optional<cluster::MetaPeer> find_stopped_peer(Context& context, const std::string& name) {
  for (auto& peer : cluster::peers_outside_of(context.poller.fetch())) {
    if (peer.is_named(name)) return std::move(peer);
  }
  return std::nullopt;
}

// Waits for a meta leader in the server's cluster and returns its JetStream domain. Returns nullopt
// if the cluster has no meta group.
Result<std::optional<std::string>> wait_for_meta_group(Context& context, const std::string& name) {
  std::optional<std::string> domain;
  TRY(retry(context, context.plan.policy.gates.timeout, [&]() -> Result<void> {
    const auto now = context.poller.fetch();
    for (const auto* node : context.plan.nodes_of_cluster(context.plan.cluster_of(name))) {
      const auto* sample = now.find(node->name);
      if (sample && cluster::has_jetstream(*sample)) domain = cluster::domain_of(*sample);
    }
    if (!domain || cluster::has_meta_leader(now, *domain)) return {};
    return Error(ErrorCode::timeout, "waiting for a meta leader");
  }));
  return domain;
}

Result<std::optional<platform::Removal>> removal_by_owner(const Context& context,
                                                          const plan::Node& node) {
  auto* executor = TRY(executor_of(context, node.name));
  return executor->removal_by_owner();
}

// Waits for the platform's owner to remove the server, and moves any new streams off it meanwhile.
// The server stays in the meta group while it runs. If it were removed earlier, it would fail its
// probes, be restarted, and rejoin after five minutes.
Result<void> wait_for_removal(Context& context,
                              Context& node_context,
                              const plan::Node& node,
                              const std::string& request) {
  const auto has_begun = [&]() -> Result<bool> {
    const auto removal = TRY(removal_by_owner(context, node));
    return removal && removal->has_begun;
  };
  const auto keep_empty = [&]() -> Result<bool> {
    if (TRY(has_begun())) return true;
    auto emptied = move_all_streams(context);
    if (emptied) emptied = move_leaders_away(node_context);
    if (!emptied && !TRY(has_begun())) return emptied.error();
    return false;
  };

  const auto servers = playbook::replacement_of(context.step);
  const auto progress = fmt::format(
      "{} {} empty; now {}", servers.names(), servers.ahead.empty() ? "is" : "are", request);
  TRY(context.wait_until({.progress = progress, .interval = std::chrono::seconds(1)}, keep_empty));

  for (const auto& name : servers.all()) {
    const auto* pod = context.plan.find(name);
    const auto server = pod != nullptr ? TRY(facts_of(context, *pod)).running : std::nullopt;
    if (server) TRY(wait_for_exit(node_context, *pod, server->id, drain_limit(context.plan, *pod)));
  }
  return {};
}

StepResult stop_permanently(Context& context, const plan::Node& node) {
  auto part = context.step;
  part.node = node.name;
  auto node_context = context_for(context, part);
  if (const auto removal = TRY(removal_by_owner(context, node)))
    return wait_for_removal(context, node_context, node, removal->request);

  const auto server = verified_server(node_context, node);
  if (!server && server.error().code != ErrorCode::not_found) return server.error();
  if (server && !is_in_lame_duck_mode(*server, node)) {
    TRY(move_leaders_away(node_context));
    TRY(move_clients_away(node_context, node));
    TRY(refuse_if_clients_missing(node_context));
  }
  if (!server) return platform::retire_unit(node);

  TRY(adopt(node_context, node));  // so that it can be started again
  const auto confirm = [&]() -> StepResult {
    TRY(move_all_streams(context));
    TRY(context.run.wait_until_safe_to_stop());
    TRY(context.run.expect_exit(node.name));
    return platform::retire_unit(node);
  };
  TRY(stop_by_lame_duck_mode(node_context, node, *server, confirm));
  TRY(wait_for_reconnects(node_context));
  return refuse_if_clients_missing(node_context);
}

Result<void> check_hosts_no_streams(Context& context, const cluster::MetaPeer& peer) {
  const auto now = TRY(poll_all_streams(context));
  auto names = cluster::find_orphaned_streams(context.plan, context.poller, now, peer.domain).names;
  const auto groups = cluster::raft_groups(now);
  for (const auto* stream : cluster::streams_on(groups, peer.label()))
    names.push_back(stream->path());
  if (names.empty()) return {};
  return Error(
      ErrorCode::refused,
      fmt::format("{} was not removed because JetStream placed {} on it while it was shutting down",
                  peer.label(),
                  base::first_few(names, 3)));
}

StepResult retire(Context& context) {
  const auto name = playbook::replacement_of(context.step).leaving;
  if (const auto* node = context.plan.find(name)) TRY(stop_permanently(context, *node));
  if (!TRY(wait_for_meta_group(context, name))) return {};
  for (const auto& server : playbook::replacement_of(context.step).all()) {
    const auto peer = find_stopped_peer(context, server);
    if (!peer) continue;
    TRY(check_hosts_no_streams(context, *peer));
    TRY(remove_meta_peer(context, *peer));
  }
  return {};
}

// ---- reinstate-server

// Brings the retiring server back, unless it has already been removed from the meta group.
StepResult reinstate(Context& context) {
  const auto* node = context.plan.find(playbook::replacement_of(context.step).leaving);
  if (node == nullptr || TRY(removal_by_owner(context, *node))) return {};
  auto part = context.step;
  part.node = node->name;
  auto node_context = context_for(context, part);
  if (const auto server = TRY(facts_of(node_context, *node)).running) {
    if (!is_in_lame_duck_mode(*server, *node)) return platform::reinstate_unit(*node);
    TRY(context.run.expect_exit(node->name));
    TRY(stop_with_escalation(node_context, *node, server->id));
  }
  if (TRY(wait_for_meta_group(context, node->name)) && !find_stopped_peer(context, node->name)) {
    context.add_note(node->name + " has already left the meta group and will stay down");
    return {};
  }
  TRY(platform::reinstate_unit(*node));
  return start_and_wait(node_context, *node);
}

}  // namespace

Action move_streams() {
  return {.name = "move-streams", .apply = move_all_streams};
}

Action cancel_moves() {
  return {.name = "cancel-moves", .apply = cancel_all_moves};
}

Action retire_server() {
  return {.name = "retire-server", .apply = retire};
}

Action reinstate_server() {
  return {.name = "reinstate-server", .apply = reinstate};
}

}  // namespace actions
