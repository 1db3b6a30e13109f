// SPDX-License-Identifier: Apache-2.0
#include "actions/step_down.h"

#include "actions/action_factories.h"
#include "actions/clients/client_drain.h"
#include "actions/common/server.h"
#include "actions/jetstream/meta_leader.h"
#include "actions/jetstream/replicas.h"
#include "cluster/leader_moves.h"
#include "cluster/restart_risks.h"

#include <algorithm>

#include <fmt/core.h>

// step-down: transfers a node's JetStream leaders before it stops. Lame duck mode also transfers
// leaders, but all at once, to any server, and after the clients have moved. cluster/leader_moves.h
// selects the leaders for which an explicit step-down is less disruptive. Lame duck mode handles
// the rest, and the gate before the stop waits for the elections.
//
// Covers all accounts if the temporary node provides access to them, and otherwise only natsctl's
// own account (`auth`). The meta leader moves last, using the system account (meta_leader.h). No
// server is changed, so a failure requires no recovery.
namespace actions {

namespace {

using base::Result;

const findings::Kind kNotKeptOnline(
    {.id = "not-kept-online",
     .severity = findings::Severity::note,
     .why = "An application created or scaled the stream or consumer during the run, leaving it "
            "with fewer than three replicas.",
     .explanation =
         "natsctl adds replicas only to the streams and consumers that it has found before "
         "the run. It does not stop a run for one that appears later, unless stored "
         "messages would be lost."});

// Returns the members that restart after the step's node. Returns none during a rollback, which
// does not follow the order of the run's steps.
std::vector<std::string> later_members(const Context& context) {
  if (!context.steps || !std::ranges::contains(context.steps->list, context.step)) return {};
  auto members = playbook::members_of(*context.steps);
  members.erase(members.begin(), std::ranges::find(members, context.step.node));
  std::erase(members, context.step.node);
  return members;
}

// Some old versions cannot vote for an upgraded server. Before the first replica of such a group is
// upgraded, moves leadership to the replica that will be upgraded last.
Result<Failures> move_old_voters(Context& context, const std::vector<std::string>& later) {
  const auto now = context.poller.cached();
  cluster::StreamAccess access(context.plan, context.poller);
  cluster::LeaderMoves moves;
  for (const auto& [key, group] : cluster::raft_groups(now)) {
    if (!group.replica_on(context.step.node) ||
        !cluster::has_only_old_voters(context.plan, group, now))
      continue;
    auto others = later;
    std::erase_if(others,
                  [&group = group](const auto& member) { return !group.replica_on(member); });
    if (others.size() >= 2 && access.check(group)) moves[key] = others.back();
  }
  return transfer_leaders(context, moves);
}

Result<Failures> move_leaders(Context& context) {
  const auto later = later_members(context);
  auto failures = TRY(move_old_voters(context, later));
  const auto now = context.poller.cached();
  const auto groups = cluster::raft_groups(now);
  TRY(request_step_downs(
      context, groups, cluster::moves_before_stop(now, groups, context.step.node, later)));
  return failures;
}

// Notes the groups that will be offline. The gates allow this because applications created or
// scaled them during the run.
void note_unprotected_streams(const Context& context, const std::string& node) {
  findings::Findings notes;
  const bool is_short = context.steps != nullptr && context.steps->short_outages.contains(node);
  const auto now = context.poller.cached();
  for (const auto& [key, group] : cluster::raft_groups(now)) {
    const auto* risk = group.replica_on(node) ? cluster::restart_risk(group) : nullptr;
    if (is_short && risk == &cluster::kStreamOffline) continue;
    if (risk && !context.plan.policy.accept.covers(risk->id, group.path()))
      notes.push_back(kNotKeptOnline.at(group.path(), "Offline while " + node + " restarts."));
  }
  if (!notes.empty()) context.run.record_findings(notes);
}

bool is_followed_by_drain(const Context& context) {
  if (context.steps == nullptr) return false;
  const auto& steps = context.steps->list;
  const auto at = std::ranges::find(steps, context.step);
  return steps.end() - at >= 2 && at[1].node == at->node &&
         at[1].type().effect == playbook::Effect::drains_server;
}

// The clients get a second to react to their notification, in which the leaders move.
Result<void> notify_and_move_leaders(Context& context) {
  if (is_followed_by_drain(context)) notify_before_drain(context, *TRY(require_step_node(context)));
  return move_leaders_away(context);
}

}  // namespace

Result<void> move_leaders_away(Context& context) {
  const auto* node = TRY(require_step_node(context));
  context.poller.refresh(
      cluster::Freshness::health());  // the steps since the gate may have taken long
  note_unprotected_streams(context, node->name);
  TRY(run_best_effort(context,
                      {.failure = "lame duck mode will transfer the remaining leaders",
                       .attempt = [&] { return move_leaders(context); }}));
  return run_best_effort(context,
                         {.failure = "lame duck mode will transfer the meta leadership",
                          .attempt = [&]() -> Result<Failures> {
                            TRY(transfer_meta_leadership(context, *node));
                            return Failures();
                          }});
}

Action step_down() {
  return {.name = "step-down", .apply = notify_and_move_leaders};
}

}  // namespace actions
