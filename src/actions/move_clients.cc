// SPDX-License-Identifier: Apache-2.0
#include "actions/action_factories.h"
#include "actions/common/for_each_group.h"
#include "actions/common/help.h"
#include "actions/common/lame_duck_mode.h"
#include "actions/common/server.h"
#include "cluster/reader_watch.h"
#include "cluster/stream_access.h"

#include <algorithm>
#include <map>

// move-clients: moves the clients of a member while its server still runs. Lame duck mode closes
// those that remain. The ordered consumers of nats.go follow, since a reconnect creates them anew.
namespace actions {

namespace {

using base::Result;

// Returns the ordered consumers of nats.go at which a client waits, by cluster::reader_key().
std::map<std::string, const cluster::RaftGroupView*> ordered_consumers(
    const cluster::RaftGroups& groups) {
  std::map<std::string, const cluster::RaftGroupView*> found;
  for (const auto& [key, group] : groups) {
    if (cluster::is_recreated_at_once(group) && group.replicas.front().consumer->num_waiting > 0)
      found[cluster::reader_key(group)] = &group;
  }
  return found;
}

// The client would miss its consumer only after 10 to 30 s. If it is deleted, the client creates the next
// one at once, on any server of the stream. Scaling it to move it fails (seen with 2.12.15).
Result<Failures> recreate_ordered_consumers(Context& context) {
  constexpr int kMaxRounds = 8;
  const base::Wait wait{
      "waiting for ordered consumers", std::chrono::seconds(1), std::chrono::milliseconds(50)};
  cluster::StreamAccess access(context.plan, context.poller);
  auto now = context.poller.latest();
  if (!ordered_consumers(cluster::raft_groups(now)).empty()) now = context.poller.poll_now();
  for (int round = 0; round < kMaxRounds; ++round) {
    const auto groups = cluster::raft_groups(now);
    Groups deleted;
    for (const auto& [key, group] : ordered_consumers(groups)) {
      if (group->replica_on(context.step.node) &&
          groups.at(group->stream_key()).replicas.size() > 1 && access.check(*group))
        deleted.push_back(group);
    }
    if (deleted.empty()) break;
    TRY(for_each_group(
        context,
        "moving ordered consumers",
        deleted,
        Concurrency::requests,
        [&](const auto& group) -> Result<void> {
          static_cast<void>(
              TRY(access.api(group))->request(group, "DELETE"));  // its client may have done that
          return {};
        }));
    cluster::Snapshot later;
    TRY(context.wait_until(wait, [&] {
      context.poller.renew_jetstream();
      later = context.poller.poll_now();
      const auto later_groups = cluster::raft_groups(later);
      const auto successors = ordered_consumers(later_groups);
      return std::ranges::all_of(deleted, [&](const auto* group) {
        return !later_groups.contains(group->key()) &&
               successors.contains(cluster::reader_key(*group));
      });
    }));
    now = std::move(later);
  }
  return Failures();
}

Result<void> move_before_restart(Context& context) {
  const auto* node = TRY(node_of(context));
  TRY(adopt(context, *node));
  const auto server = verified_server(context, *node);
  if (!server && server.error().code != base::ErrorCode::not_found) return server.error();
  if (!server || is_in_lame_duck_mode(*server, *node)) return {};
  TRY(move_clients_away(context, *node));
  return give_help(context, {.failure = "ordered consumers end with the server", .give = [&] {
                               return recreate_ordered_consumers(context);
                             }});
}

}  // namespace

Action move_clients() {
  return {.name = "move-clients", .apply = move_before_restart};
}

}  // namespace actions
