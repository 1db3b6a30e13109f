// SPDX-License-Identifier: Apache-2.0
#include "actions/action_factories.h"
#include "actions/common/manual_commands.h"
#include "actions/jetstream/replicas.h"
#include "cluster/io/leaders.h"
#include "cluster/replication.h"
#include "cluster/restart_risks.h"
#include "rules/behavior.h"

#include <algorithm>

#include <fmt/core.h>

// lead-work-queues: makes an upgraded member the leader of work queue and interest streams.
//
// Before 2.11, each replica removes acked messages independently. Newer replicas wait for the
// leader to propose the removal, which an older leader never does, so they keep the messages. An
// upgraded stream leader proposes the outstanding removals when a consumer's leader changes.
// Source: nats-server server/stream.go, ackMsg; seen with 2.10.27 and 2.15.1.
namespace actions {

namespace {

using LeaderByKey = std::map<std::string, std::string>;

bool is_upgraded(const cluster::Snapshot& now, const std::string& node) {
  const auto* sample = now.find(node);
  return sample && sample->varz &&
         rules::Behavior("leader-orders-removals").is_in(sample->varz->version);
}

// Returns the step's node or, if that was rolled back, another upgraded replica of the stream,
// preferably its leader. Empty if there is none.
std::string choose_upgraded_leader(const Context& context,
                                   const cluster::Snapshot& now,
                                   const cluster::RaftGroupView& stream) {
  if (is_upgraded(now, context.step.node)) return context.step.node;
  if (stream.leader() && is_upgraded(now, stream.leader()->node)) return stream.leader()->node;
  const auto found = std::ranges::find_if(
      stream.replicas, [&](const auto& replica) { return is_upgraded(now, replica.node); });
  return found == stream.replicas.end() ? "" : found->node;
}

// Returns the streams that need an upgraded leader and can get one. Includes those that the step's
// node does not report yet.
base::Result<GroupKeys> find_queues(Context& context, Failures& failures) {
  constexpr auto kElectionTime = std::chrono::seconds(10);  // leaderless streams do not respond
  const auto now = context.poller.fetch();
  GroupKeys keys;
  for (const auto& [key, group] : cluster::raft_groups(now)) {
    if (cluster::needs_upgraded_leader(context.plan, group, now) &&
        !choose_upgraded_leader(context, now, group).empty())
      keys.insert(key);
  }

  const auto is_possible = [&](const Round& round,
                               const cluster::RaftGroupView& group) -> base::Result<void> {
    if (cluster::has_old_majority(context.plan, group, now))
      return base::Error(base::ErrorCode::invalid,
                         "the old servers cannot vote for a leader on the new version");
    return round.access.check(group);
  };
  failures =
      TRY(retry_for_groups(context, {"finding work queues"}, keys, kElectionTime, is_possible));
  std::erase_if(keys, [&](const auto& key) { return failures.contains(key); });
  return keys;
}

base::Result<Failures> lead_queues(Context& context) {
  Failures failures;
  const auto now = context.poller.cached();
  if (!context.step.is_undo() && std::ranges::all_of(now.nodes, [&](const auto& node) {
        return is_upgraded(now, node.first);
      }))
    return failures;

  const auto queues = TRY(find_queues(context, failures));
  if (queues.empty()) return failures;
  failures.merge(TRY(wait_for_replicas(context, queues, context.plan.policy.gates.timeout)));

  const auto leaders = cluster::find_leaders(context.poller);
  std::map<std::string, std::vector<std::string>> moved;  // by the new leader
  for (const bool of_streams : {true, false}) {
    LeaderByKey moves;
    for (const auto& [key, group] : leaders.groups) {
      const auto stream = group.stream_key();
      if (group.consumer.empty() != of_streams || !queues.contains(stream) ||
          failures.contains(stream) || !leaders.groups.contains(stream))
        continue;
      const auto node =
          choose_upgraded_leader(context, leaders.snapshot, leaders.groups.at(stream));
      if (group.replica_on(node) && !is_upgraded(leaders.snapshot, group.leader()->node))
        moves[key] = node;
    }

    for (const auto& [key, reason] : TRY(transfer_leaders(context, moves))) {
      failures.emplace(leaders.groups.at(key).stream_key(), reason);
      moves.erase(key);
    }
    for (const auto& [key, leader] : moves)
      moved[leader].push_back(key);
  }

  for (const auto& [node, keys] : moved) {
    context.add_note(fmt::format("{} now leads {}, so that all replicas remove acked messages",
                                 node,
                                 cluster::count_of_groups(leaders, keys)));
  }
  return failures;
}

base::Result<void> try_lead_queues(Context& context) {
  return run_best_effort(context,
                         {.failure = "could not move the leader to an upgraded server",
                          .attempt = [&] { return lead_queues(context); },
                          .risk =
                              [](const cluster::RaftGroupView& stream, const std::string& reason) {
                                return cluster::queue_with_old_leader(stream, reason);
                              }});
}

// Returns whether enough replicas of the stream can vote for the step's node, once that is upgraded.
bool can_be_elected(const Manual& manual,
                    const playbook::Step& step,
                    const cluster::RaftGroupView& stream) {
  if (!cluster::has_only_old_voters(manual.plan, stream, manual.now)) return true;
  const bool is_scaled = manual.scaled.contains(stream.key());
  int voters = 0;
  for (const auto& member : playbook::members_of(manual.steps)) {
    if (is_scaled || stream.replica_on(member)) ++voters;
    if (member == step.node) break;
  }
  return 2 * voters > (is_scaled ? cluster::kOnlineReplicas : stream.expected_replicas());
}

Lines commands_that_lead_queues(const Manual& manual, const playbook::Step& step) {
  Lines lines;
  for (const auto& [key, stream] : manual.queues) {
    if (!can_be_elected(manual, step, stream)) continue;
    for (const auto& group : manual.with_consumers(stream))
      lines.push_back(await_group("lead", group, step.node));
  }
  return lines;
}

}  // namespace

Action lead_work_queues() {
  return {.name = "lead-work-queues",
          .apply = try_lead_queues,
          .manual_commands = commands_that_lead_queues};
}

}  // namespace actions
