// SPDX-License-Identifier: Apache-2.0
#include "actions/action_factories.h"
#include "actions/common/manual_commands.h"
#include "actions/common/replicas.h"
#include "cluster/leaders.h"
#include "cluster/restart_risks.h"
#include "findings/acceptances.h"

#include <fmt/core.h>

// lead-work-queues: makes an upgraded member the leader of work queues and interest streams. Before
// 2.11 each replica removes an acknowledged message by itself. Since then it waits for a leader's
// order, which an older leader does not send, so it keeps these messages. It orders their removal if it
// leads the stream while the leader of a consumer changes.
// Source: nats-server server/stream.go, ackMsg; seen with 2.10.27 and 2.15.1.
namespace actions {

namespace {

using LeaderByKey = std::map<std::string, std::string>;

// Includes the streams that the step's node does not report yet.
std::set<std::string> find_queues(const Context& context, const cluster::Snapshot& now) {
  std::set<std::string> keys;
  for (const auto& [key, group] : cluster::raft_groups(now)) {
    if (cluster::needs_upgraded_leader(context.plan, group, now)) keys.insert(key);
  }
  return keys;
}

bool is_upgraded(const cluster::Snapshot& now, const std::string& node) {
  const auto* sample = now.find(node);
  return sample && sample->varz && cluster::orders_removals(sample->varz->version);
}

// Removes the streams to which natsctl has no access. That is an error unless it is accepted.
base::Result<void> keep_accessible(const Context& context,
                                   const cluster::RaftGroups& groups,
                                   std::set<std::string>& queues) {
  cluster::StreamAccess access(context.plan, context.poller);
  findings::Findings found;
  std::set<std::string> accessible;
  for (const auto& key : queues) {
    if (const auto permitted = access.check(groups.at(key))) {
      accessible.insert(key);
    } else {
      found.push_back(cluster::queue_without_access(groups.at(key), permitted.error().what));
    }
  }
  TRY(findings::refusal(found, context.plan.policy.accept));
  queues = std::move(accessible);
  return {};
}

base::Result<void> lead_queues(Context& context) {
  constexpr auto kElectionTime = std::chrono::seconds(10);  // a stream without a leader is silent
  const auto& node = context.step.node;
  const auto timeout = context.plan.policy.gates.timeout;
  const auto first = context.poller.poll_now();
  auto queues = find_queues(context, first);
  if (queues.empty() || !is_upgraded(first, node)) return {};
  TRY(retry(context, kElectionTime, [&] {
    return keep_accessible(context, cluster::raft_groups(first), queues);
  }));
  TRY(wait_for_replicas(context, queues, timeout));
  const auto leaders = cluster::find_leaders(context.poller);
  LeaderByKey streams;
  LeaderByKey consumers;
  std::vector<std::string> moved;
  for (const auto& [key, group] : leaders.groups) {
    if (!queues.contains(group.stream_key()) || !group.replica_on(node) ||
        is_upgraded(leaders.snapshot, group.leader()->node))
      continue;
    (group.consumer.empty() ? streams : consumers)[key] = node;
    moved.push_back(key);
  }
  if (moved.empty()) return {};
  TRY(transfer_leaders(context, streams, timeout));
  TRY(transfer_leaders(context, consumers, timeout));
  context.add_note(fmt::format("{} leads {}, so that all replicas remove acknowledged messages",
                               node,
                               cluster::count_of_groups(leaders, moved)));
  return {};
}

}  // namespace

Action lead_work_queues() {
  return {.name = "lead-work-queues",
          .apply = lead_queues,
          .manual_commands = [](const plan::Plan& plan, const playbook::Step& step) {
            if (!cluster::orders_removals(plan.release.version)) return Lines();
            return Lines{
                "# Only if the others run a release before 2.11, for each work queue and interest "
                "stream:",
                "#   nats stream cluster step-down STREAM, until " + step.node + " leads",
                "#   nats consumer cluster step-down STREAM CONSUMER, likewise"};
          }};
}

}  // namespace actions
