// SPDX-License-Identifier: Apache-2.0
#include "actions/action_factories.h"
#include "actions/common/meta_leader.h"
#include "actions/common/replicas.h"
#include "actions/common/server.h"
#include "base/contains.h"
#include "cluster/leaders.h"
#include "cluster/restart_risks.h"
#include "nats/version.h"

#include <algorithm>

#include <fmt/core.h>

// step-down: transfers the JetStream leaders of a node before it stops. An election while all
// servers are running is fast; one after a leader has disappeared takes seconds. Lame duck mode
// transfers leaders too, but all at once and while clients reconnect.
//
// Moves the leaders of every account if the temporary node gives access to them, otherwise those of
// natsctl's own account (`auth`). The others are left to lame duck mode, and their number is
// reported. The meta group is last and uses the system account (meta_leader.h). Only leaders
// change, not servers, so a failure requires no recovery.
namespace actions {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

constexpr base::nanoseconds kPollInterval = std::chrono::milliseconds(250);
constexpr base::nanoseconds kElectionTimeout =
    std::chrono::seconds(2);  // until the request is repeated

const findings::Kind kNotKeptOnline(
    {.id = "not-kept-online",
     .severity = findings::Severity::note,
     .why =
         "An application has created or scaled it during the run, with fewer than three replicas.",
     .explanation = "natsctl adds replicas only before the first restart. It does not stop a run "
                    "for a stream or consumer that appears later, unless stored messages would be "
                    "lost."});

// Requests a step-down for each group. Returns the keys of the groups that belong to this account
// and are led by the node. Returns an error if there is no response, because the login has no
// permission for the JetStream API.
Result<std::vector<std::string>> request_step_downs(cluster::JetStreamApi& api,
                                                    const cluster::LeaderOverview& leaders,
                                                    const std::string& node) {
  std::vector<std::string> requested;
  for (const auto& key : leaders.led_by(node)) {
    const auto& group = leaders.groups.at(key);
    const auto leader = api.leader_of(group);
    if (!leader && leader.error().code == ErrorCode::not_found) continue;
    if (!leader) return leader.error();
    // A stream of the same name in another account, or already moved.
    if (*leader != node) continue;
    requested.push_back(key);
    // An error is not final: the group may have had no leader at that moment, and the request is
    // repeated.
    static_cast<void>(api.step_down(group));
  }
  return requested;
}

// Waits until the node leads none of them, or until the request should be repeated.
Result<void> wait_for_new_leaders(Context& context,
                                  const std::string& node,
                                  const std::vector<std::string>& requested,
                                  cluster::LeaderOverview& leaders) {
  TRY(context.pause(kPollInterval));  // also paces repeated requests
  const auto have_moved = [&] {
    leaders = cluster::find_leaders(context.poller);
    const auto led = leaders.led_by(node);
    return std::none_of(requested.begin(), requested.end(), [&](const std::string& key) {
      return std::find(led.begin(), led.end(), key) != led.end();
    });
  };
  TRY(context.wait_until({node + ": waiting for other leaders", kElectionTimeout, kPollInterval},
                         have_moved));
  return {};
}

std::string describe_remaining(const cluster::LeaderOverview& leaders, const std::string& node) {
  const auto led = leaders.led_by(node);
  if (led.empty()) return node + ": no JetStream leaders left";
  return cluster::count_of_groups(leaders, led) +
         " of other accounts are transferred by lame duck mode";
}

Result<void> move_leaders(Context& context,
                          const std::string& node,
                          cluster::LeaderOverview leaders) {
  const auto* sample = leaders.snapshot.find(node);
  auto api = cluster::open_api(context.plan,
                               context.poller,
                               leaders.snapshot,
                               sample ? cluster::domain_of(*sample) : "",
                               node);
  auto requested =
      api ? request_step_downs(*api, leaders, node) : Result<std::vector<std::string>>(api.error());
  if (!requested) {
    context.report_progress(
        fmt::format("{}; the JetStream leaders of {} are transferred by lame duck mode",
                    requested.error().what,
                    node));
    return {};
  }
  const auto started = context.clock.now();
  const auto timeout = context.plan.policy.gates.timeout;
  while (!requested->empty()) {
    const auto what = cluster::count_of_groups(leaders, *requested);
    context.report_progress(fmt::format("{} leads {}; requested leadership transfers", node, what));
    if (context.clock.now() - started >= timeout) {
      return Error(ErrorCode::timeout,
                   fmt::format("{}: still leads {}, such as {}, after {}",
                               node,
                               what,
                               leaders.groups.at(requested->front()).name(),
                               base::format_duration(timeout)));
    }
    TRY(wait_for_new_leaders(context, node, *requested, leaders));
    requested = TRY(request_step_downs(*api, leaders, node));
  }
  context.report_progress(describe_remaining(leaders, node));
  return {};
}

bool is_before(const std::string& text, const nats::Version& limit) {
  const auto version = nats::Version::parse(text);
  return version && *version < limit;
}

// Servers before 2.10.10 grant their votes with the previous term, and servers from 2.10.12 on
// ignore such votes. So the first upgraded replica of a group cannot win an election, and a
// step-down that picks it leaves the group without a leader for 5 to 10 s (observed with 2.9.10 and
// 2.10.27). Source: nats-server server/raft.go, processVoteRequest and runAsCandidate.
std::ptrdiff_t count_old_voters(const Context& context,
                                const cluster::Snapshot& now,
                                const cluster::RaftGroupView& group) {
  if (is_before(context.plan.release.version, {2, 10, 12})) return 0;
  return std::ranges::count_if(group.replicas, [&](const auto& replica) {
    const auto& varz = now.nodes.at(replica.node).varz;
    return varz && is_before(varz->version, {2, 10, 10});
  });
}

// Returns the node that should lead the group before `node` stops; empty: any other.
//
// A group of old voters goes to the replica that is upgraded last.
//
// A consumer's new leader does not know the pending pull requests, and nats.js pulls again only after
// 30 s. Two moves in successive nodes can add up to a minute. So a consumer with such requests goes to
// a replica that has already restarted, or else to the last one.
std::string preferred_leader(const Context& context,
                             const cluster::Snapshot& now,
                             const cluster::RaftGroupView& group,
                             const std::string& node) {
  auto order = playbook::members_of(*context.steps);
  std::erase_if(order, [&](const auto& member) { return !group.replica_on(member); });
  if (order.size() < 3 || order.back() == node || !group.replica_on(node)) return {};
  const auto old_voters = count_old_voters(context, now, group);
  if (old_voters == std::ssize(group.replicas)) return order.back();
  const auto* leader = group.leader();
  if (!leader || leader->node != node || !leader->consumer || leader->consumer->num_waiting == 0 ||
      group.is_ephemeral())
    return {};
  return order.front() == node || old_voters > 0 ? order.back() : order.front();
}

// Best effort. A rollback has another order than the steps of the run.
Result<void> move_to_preferred_leaders(Context& context, const std::string& node) {
  constexpr auto kTransferTimeout = std::chrono::seconds(30);
  if (!context.steps || !base::contains(context.steps->list, context.step)) return {};
  const auto now = context.poller.latest();
  cluster::StreamAccess access(context.plan, context.poller);
  std::map<std::string, std::string> node_by_key;
  for (const auto& [key, group] : cluster::raft_groups(now)) {
    auto leader = preferred_leader(context, now, group, node);
    if (!leader.empty() && access.check(group)) node_by_key[key] = std::move(leader);
  }
  if (node_by_key.empty()) return {};
  auto moved = transfer_leaders(context, access, node_by_key, kTransferTimeout);
  if (moved || moved.error().code == ErrorCode::canceled) return moved;
  context.add_note(moved.error().what + "; its clients may pause later in the run");
  return {};
}

// The gates have let these pass, because applications created or scaled them during the run.
void note_unprotected_streams(const Context& context, const std::string& node) {
  findings::Findings notes;
  const auto now = context.poller.latest();
  for (const auto& [key, group] : cluster::raft_groups(now)) {
    const auto* risk = group.replica_on(node) ? cluster::restart_risk(group) : nullptr;
    if (risk && !context.plan.policy.accept.covers(risk->id, group.path()))
      notes.push_back(
          kNotKeptOnline.at(group.path(), "It is offline while " + node + " restarts."));
  }
  if (!notes.empty()) context.record_findings(notes);
}

Result<void> apply(Context& context) {
  const auto* node = TRY(node_of(context));
  note_unprotected_streams(context, node->name);
  TRY(move_to_preferred_leaders(context, node->name));
  auto leaders = cluster::find_leaders(context.poller);
  if (leaders.led_by(node->name).empty()) {
    context.report_progress(node->name + ": no JetStream leaders to transfer");
  } else {
    TRY(move_leaders(context, node->name, std::move(leaders)));
  }
  return transfer_meta_leadership(context, *node);
}

}  // namespace

Action step_down() {
  return {.name = "step-down", .apply = apply};
}

}  // namespace actions
