// SPDX-License-Identifier: Apache-2.0
#include "actions/action_factories.h"
#include "actions/common/manual_commands.h"
#include "actions/common/replicas.h"
#include "cluster/leaders.h"
#include "cluster/restart_risks.h"
#include "nats/version.h"

#include <fmt/core.h>

// lead-work-queues: makes an upgraded member the leader of work queues and interest streams. Before
// 2.11 each replica removes an acknowledged message by itself. Since then it waits for a leader's
// order, which an older leader does not send, so it keeps these messages. It orders their removal if it
// leads the stream while the leader of a consumer changes.
// Source: nats-server server/stream.go, ackMsg; seen with 2.10.27 and 2.15.1.
namespace actions {

namespace {

bool orders_removals(const cluster::Snapshot& now, const std::string& node) {
  const auto& varz = now.find(node)->varz;
  const auto version = nats::Version::parse(varz ? varz->version : "");
  return version && *version >= nats::Version{.major = 2, .minor = 11, .patch = 0};
}

// Returns the keys of the streams and consumers that the step's node should lead.
std::vector<std::string> find_queues_with_old_leader(const Context& context,
                                                     const cluster::LeaderOverview& leaders) {
  std::vector<std::string> keys;
  for (const auto& [key, group] : leaders.groups) {
    const auto* leader = group.leader();
    const auto* own = group.replica_on(context.step.node);
    if (own && own->stream->config.retention != "limits" &&
        orders_removals(leaders.snapshot, own->node) &&
        !(leader && orders_removals(leaders.snapshot, leader->node)) &&
        !cluster::is_known_unhealthy(context.plan, group))
      keys.push_back(key);
  }
  return keys;
}

base::Result<void> lead_queues(Context& context) {
  const auto leaders = cluster::find_leaders(context.poller);
  cluster::StreamAccess access(context.plan, context.poller);
  std::map<std::string, std::string> streams;
  std::map<std::string, std::string> consumers;
  std::vector<std::string> moved;
  for (const auto& key : find_queues_with_old_leader(context, leaders)) {
    const auto& group = leaders.groups.at(key);
    // Otherwise the next gate reports a replica that keeps messages.
    if (!access.check(group)) continue;
    (group.consumer.empty() ? streams : consumers)[key] = context.step.node;
    moved.push_back(key);
  }
  if (moved.empty()) return {};
  TRY(transfer_leaders(context, access, streams, context.plan.policy.gates.timeout));
  TRY(transfer_leaders(context, access, consumers, context.plan.policy.gates.timeout));
  context.add_note(fmt::format("{} leads {}, so that all replicas remove acknowledged messages",
                               context.step.node,
                               cluster::count_of_groups(leaders, moved)));
  return {};
}

}  // namespace

Action lead_work_queues() {
  return {
      .name = "lead-work-queues",
      .apply = lead_queues,
      .manual_commands = [](const plan::Plan&, const playbook::Step& step) {
        return Lines{
            "# only from before 2.11 to 2.11 or later, for each work queue and interest stream:",
            "nats stream cluster step-down STREAM   # until " + step.node + " leads",
            "nats consumer cluster step-down STREAM CONSUMER   # then the same"};
      }};
}

}  // namespace actions
