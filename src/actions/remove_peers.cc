// SPDX-License-Identifier: Apache-2.0
#include "actions/action_factories.h"
#include "actions/common/manual_commands.h"
#include "actions/jetstream/meta_peers.h"
#include "actions/jetstream/replicas.h"
#include "actions/jetstream/scaling.h"
#include "actions/repair_streams.h"
#include "base/shell.h"
#include "base/text.h"
#include "checks/check_rescue.h"
#include "cluster/affected_groups.h"
#include "cluster/io/orphaned_streams.h"
#include "cluster/offline_peers.h"
#include "playbook/repair.h"

#include <algorithm>

#include <fmt/core.h>

// remove-peers: removes permanently lost servers from the JetStream meta group, which then places
// their replicas on other servers. If the group has lost its quorum, lowers that first.
// Source: nats-server server/jetstream_api.go, jsLeaderServerRemoveRequest.
namespace actions {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

constexpr auto kTimeToCopyConsumers = std::chrono::seconds(3);

std::vector<cluster::MetaPeer> named_peers(const Context& context, const cluster::Snapshot& now) {
  const auto names = playbook::repair_options_of({.list = {context.step}}).peers;
  auto peers = cluster::peers_outside_of(now);
  std::erase_if(peers, [&](const auto& peer) {
    return std::ranges::none_of(names, [&](const auto& name) { return peer.is_named(name); });
  });
  return peers;
}

Result<void> remove_peer(Context& context, const cluster::MetaPeer& gone) {
  if (!gone.is_silent()) return Error(ErrorCode::refused, "the server is online again");
  const auto now = context.poller.cached();
  auto lost = cluster::find_orphaned_streams(context.plan, context.poller, now, gone.domain).names;
  TRY(remove_meta_peer(context, gone));
  const auto known = findings::with_id(*context.found, cluster::kStreamLost.id);
  std::erase_if(lost, [&](const std::string& path) {
    return std::ranges::contains(known, path, &findings::Finding::subject);
  });
  if (lost.empty()) return {};
  context.add_note("streams lost with the server: " + base::join(lost, ", "));
  findings::Findings found;
  for (const auto& path : lost)
    found.push_back(cluster::kStreamLost.at(path, "No remaining server has a replica."));
  context.run.record_findings(found);
  return {};
}

// Scales the consumers selected by `is_affected` to their stream's replica count; restore-replicas
// undoes this. When a stream loses a peer, its durable consumers are assigned all of the stream's
// peers, regardless of their own replica count. An empty replica could then win the election and
// redeliver every message (observed on 2.10.27).
template <class Predicate>
Result<void> scale_consumers_up(Context& context, const Predicate& is_affected) {
  const auto now = TRY(poll_all_streams(context));
  const auto groups = cluster::raft_groups(now);
  GroupKeys keys;
  for (const auto& [key, group] : groups) {
    const auto& stream = groups.at(group.stream_key());
    if (group.consumer.empty() || group.is_ephemeral() ||
        group.expected_replicas() >= stream.expected_replicas() || !is_affected(stream, group))
      continue;
    context.scaled.try_emplace(key, original_state_of(group)).first->second.scaled_to =
        stream.expected_replicas();
    keys.insert(key);
  }
  if (keys.empty()) return {};

  TRY(context.run.record_scaled(context.scaled));
  // Ignore per-group failures, because the replica on the lost peer never becomes current.
  TRY(scale_groups(context, keys, kTimeToCopyConsumers));
  return {};
}

// Consumers that existed only on the removed peer reappear gradually, with too many replicas.
Result<void> wait_for_new_replicas(Context& context) {
  return retry(context, context.plan.policy.gates.timeout, [&]() -> Result<void> {
    TRY(scale_consumers_up(context, [](const auto&, const cluster::RaftGroupView& consumer) {
      return std::ssize(consumer.replicas) > consumer.expected_replicas();
    }));
    GroupKeys streams;
    const auto now = context.poller.cached();
    for (const auto& [key, group] : cluster::raft_groups(now))
      streams.insert(group.stream_key());
    return require_success(wait_for_replicas(context, streams, kTimeToCopyConsumers));
  });
}

// The run may have waited since its checks, so they are repeated. They also fail if the quorum was
// lost only after the operator had confirmed the repair.
Result<void> restore_meta_quorum(Context& context) {
  const auto now = TRY(poll_all_streams(context));
  const auto groups = cluster::find_lost_quorums(now);
  if (groups.empty()) return {};
  const playbook::Steps steps{.list = {context.step}};
  const checks::Input input{.phase = checks::CheckPhase::before_repair,
                            .plan = context.plan,
                            .steps = steps,
                            .release_change = playbook::ReleaseChange::none,
                            .nodes = {},
                            .now = now,
                            .before = context.before,
                            .configs = {},
                            .hosts = {},
                            .executors = context.executors,
                            .poller = &context.poller};
  TRY(findings::refusal(checks::check_rescue(input), context.plan.policy.accept));
  for (const auto& group : groups)
    TRY(rescue_meta_group(context, group));
  return {};
}

Result<void> remove_named_peers(Context& context) {
  TRY(restore_meta_quorum(context));
  const auto before = TRY(poll_all_streams(context));
  const auto peers = named_peers(context, before);
  if (!peers.empty()) TRY(elect_good_replicas(context));
  for (const auto& gone : peers) {
    TRY(scale_consumers_up(context, [&](const cluster::RaftGroupView& stream, const auto&) {
      return stream.leader() && cluster::is_peer_of(stream, gone.label());
    }));
    if (auto removed = remove_peer(context, gone); !removed)
      return std::move(removed).error().in("cannot remove " + gone.label());
  }
  TRY(context.pause(kTimeToCopyConsumers));  // give reassigned groups time to appear
  return wait_for_new_replicas(context);
}

}  // namespace

Action remove_peers() {
  return {.name = "remove-peers",
          .apply = remove_named_peers,
          .manual_commands = [](const Manual&, const playbook::Step& step) {
            Lines lines;
            const auto options = playbook::repair_options_of({.list = {step}});
            for (const auto& peer : options.peers) {
              lines.push_back(
                  base::printed_command({"nats", "server", "cluster", "peer-remove"}, {peer}) +
                  "   # as a user of the system account");
            }
            return lines;
          }};
}

}  // namespace actions
