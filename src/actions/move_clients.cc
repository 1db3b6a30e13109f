// SPDX-License-Identifier: Apache-2.0
#include "actions/action_factories.h"
#include "actions/clients/lame_duck_mode.h"
#include "actions/common/best_effort.h"
#include "actions/common/server.h"
#include "actions/jetstream/for_each_group.h"
#include "cluster/io/stream_access.h"
#include "cluster/ordered_consumers.h"

#include <algorithm>
#include <map>

// move-clients: moves a server's clients while it is still running. Lame duck mode closes the rest.
// Ordered consumers are moved afterwards, since a reconnect may recreate them.
namespace actions {

namespace {

using base::Result;

// Returns the nats.go ordered consumers with a pending pull, by cluster::stable_consumer_key().
std::map<std::string, const cluster::RaftGroupView*> ordered_consumers(
    const cluster::RaftGroups& groups) {
  std::map<std::string, const cluster::RaftGroupView*> found;
  for (const auto& [key, group] : groups) {
    if (cluster::is_recreated_at_once(group) && group.replicas.front().consumer->num_waiting > 0)
      found[cluster::stable_consumer_key(group)] = &group;
  }
  return found;
}

// Requires limits retention. Other streams may remove messages before the consumer is recreated.
bool must_move(const cluster::RaftGroupView& consumer,
               const cluster::RaftGroups& groups,
               const std::string& node) {
  return consumer.replica_on(node) && groups.at(consumer.stream_key()).replicas.size() > 1 &&
         consumer.replicas.front().stream->config.retention == "limits";
}

// Waits up to a second for clients to recreate the consumers, and returns the latest snapshot.
Result<cluster::Snapshot> wait_for_successors(const Context& context, const Groups& restarted) {
  const base::Wait wait{
      "waiting for ordered consumers", std::chrono::seconds(1), std::chrono::milliseconds(50)};
  cluster::Snapshot now;
  TRY(context.wait_until(wait, [&] {
    now = context.poller.fetch();
    const auto groups = cluster::raft_groups(now);
    const auto successors = ordered_consumers(groups);
    return std::ranges::all_of(restarted, [&](const auto* group) {
      const auto next = successors.find(cluster::stable_consumer_key(*group));
      return next != successors.end() && next->second->consumer != group->consumer;
    });
  }));
  return now;
}

// Deletes the node's ordered consumers so that clients recreate them immediately. Otherwise they
// are lost when the server stops, and clients take 10 to 30 s to notice. Placement is random, so
// this can take several rounds. Moving them by scaling does not work (seen with 2.12.15).
Result<Failures> move_ordered_consumers(Context& context) {
  constexpr int kMaxRounds = 8;
  cluster::StreamAccess access(context.plan, context.poller);
  auto now = context.poller.cached();
  if (!ordered_consumers(cluster::raft_groups(now)).empty()) now = context.poller.fetch();

  GroupKeys tried;
  GroupKeys tried_consumers;
  for (int round = 0; round < kMaxRounds; ++round) {
    const auto groups = cluster::raft_groups(now);
    Groups moved;
    for (const auto& [key, group] : ordered_consumers(groups)) {
      // A client that has not received a message yet would restart at a different position.
      const bool has_cursor = round > 0
                                  ? tried_consumers.contains(key)
                                  : group->replicas.front().consumer->delivered.consumer_seq > 0;
      if (has_cursor && must_move(*group, groups, context.step.node) && access.check(*group) &&
          tried.insert(group->key()).second)
        moved.push_back(group);
    }
    if (moved.empty()) break;

    for (const auto* group : moved)
      tried_consumers.insert(cluster::stable_consumer_key(*group));
    TRY(for_each_group(context,
                       "moving ordered consumers",
                       moved,
                       Concurrency::requests,
                       [&](const auto& group) -> Result<void> {
                         // Ignore errors: the client may have deleted the consumer already.
                         static_cast<void>(TRY(access.api(group))->request(group, "DELETE"));
                         return {};
                       }));
    now = TRY(wait_for_successors(context, moved));
  }
  return Failures();
}

StepResult move_before_restart(Context& context) {
  const auto* node = TRY(require_step_node(context));
  TRY(adopt(context, *node));
  const auto server = verified_server(context, *node);
  if (!server && server.error().code != base::ErrorCode::not_found) return server.error();
  if (!server || is_in_lame_duck_mode(*server, *node)) return {};
  TRY(move_clients_away(context, *node));
  return run_best_effort(context,
                         {.failure = "could not move ordered consumers before the restart",
                          .attempt = [&] { return move_ordered_consumers(context); }});
}

}  // namespace

Action move_clients() {
  return {.name = "move-clients", .apply = move_before_restart};
}

}  // namespace actions
