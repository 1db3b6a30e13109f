// SPDX-License-Identifier: Apache-2.0
#include "actions/canary/canary_traffic.h"

#include "actions/clients/client_drain.h"
#include "actions/jetstream/meta_leader.h"
#include "actions/jetstream/replicas.h"
#include "base/log.h"
#include "clients/client_balance.h"
#include "cluster/client_library.h"
#include "cluster/restart_risks.h"
#include "cluster/snapshot_summary.h"
#include "playbook/drain_policy.h"
#include "playbook/operation_type.h"

#include <algorithm>
#include <utility>

namespace actions {

namespace {

using base::Result;
using canary::Side;

// A very large cluster would otherwise yield too few samples for a comparison.
constexpr base::nanoseconds kMaxJetStreamAge = std::chrono::milliseconds(2500);
constexpr base::nanoseconds kMinIntervalBetweenSteps = std::chrono::milliseconds(500);
constexpr base::nanoseconds kLearningTime = std::chrono::milliseconds(1500);
constexpr base::nanoseconds kRecentTraffic = std::chrono::seconds(5);
constexpr int kMaxClientMoves = 8;  // of each client

// Returns the connections, or none if they were not due or a server did not respond.
clients::Connections list_for_analysis(canary::Observer& observer, const cluster::Poller& poller) {
  const auto requested = base::current_clock().now();
  if (requested < observer.next_listing) return {};
  const auto total = cluster::total_clients(poller.cached());
  using Subjects = cluster::Poller::Subjects;
  auto all = list_connections(poller,
                              playbook::has_many_clients(total) ? Subjects::omit : Subjects::detail,
                              {},
                              cluster::Counters::current);
  observer.listed = requested;
  observer.next_listing = base::current_clock().now() + playbook::min_listing_interval(total);
  if (!all) return {};
  observer.analysis.add_connections(*all, requested);
  return *std::move(all);
}

bool has_few_clients(const cluster::Snapshot& now) {
  const auto total = cluster::total_clients(now);
  return total > 0 && !playbook::has_many_clients(total);
}

bool has_recent_traffic(const cluster::Snapshot& now, const clients::Connections& all) {
  const auto has_received = [&](const clients::Connection& one) {
    const auto* sample = now.find(one.node);
    return clients::is_application(one.client) && one.client.out_msgs > 0 && sample &&
           sample->varz && sample->varz->now - one.client.last_activity < kRecentTraffic;
  };
  const auto has_new_messages = [](const auto& entry) {
    const auto* leader = entry.second.leader();
    return leader && cluster::has_work(entry.second) &&
           leader->sample->jsz.now - cluster::time_of_message(leader->stream->state.last_ts) <
               kRecentTraffic;
  };
  return std::ranges::any_of(all, has_received) ||
         std::ranges::any_of(*cluster::shared_raft_groups(now), has_new_messages);
}

}  // namespace

void record_client_traffic(canary::Observer& observer, const cluster::Poller& poller) {
  if (has_few_clients(poller.cached()) &&
      base::current_clock().now() - kMinIntervalBetweenSteps >= observer.listed)
    list_for_analysis(observer, poller);
}

Result<void> learn_traffic(canary::Observer& observer, cluster::Poller& poller) {
  const auto list = [&] {
    return has_few_clients(poller.cached()) ? list_for_analysis(observer, poller)
                                            : clients::Connections();
  };
  const auto all = list();
  if (!has_recent_traffic(poller.cached(), all)) return {};
  TRY(base::wait_until({"observing the traffic before the first change", kLearningTime}, [&] {
    poller.refresh(cluster::Freshness::paced(poller.cached()));
    observer.update_work();
    list();
    return false;
  }));
  return {};
}

bool is_movable(const plan::Plan& plan,
                const cluster::RaftGroupView& group,
                const cluster::Snapshot& now) {
  return group.leader() && !cluster::needs_upgraded_leader(plan, group, now);
}

bool may_disconnect_for_test(const nats::ConnInfo& client) {
  return clients::is_application(client) && client.type != "mqtt" &&
         std::ranges::none_of(client.subscriptions_list_detail, [](const auto& subscription) {
           return subscription.subject.starts_with("$SYS.REQ.");
         });
}

void CanaryTraffic::update() {
  if (analysis_.has_canary()) {
    const bool needs_jetstream =
        !analysis_.untested_streams().empty() || !analysis_.quiet_streams().empty() ||
        !analysis_.suspicions().empty() || analysis_.work().has_jetstream_work();
    const auto max_age = std::min(
        cluster::Freshness::paced(context_.poller.cached()).max_jetstream_age, kMaxJetStreamAge);
    context_.poller.refresh(needs_jetstream ? cluster::Freshness{max_age}
                                            : cluster::Freshness::health());
  }
  const bool keeps_release =
      playbook::release_change_of(*context_.steps) == playbook::ReleaseChange::none;
  observer_.update(context_.before, keeps_release ? "" : context_.plan.release.version);
  observer_.count_arrivals();
  observer_.count_leaf_messages();
  list_for_analysis(observer_, context_.poller);
}

Result<void> CanaryTraffic::wait_while(const base::Wait& wait,
                                       const std::function<bool()>& condition) {
  if (wait.timeout <= base::nanoseconds() || !condition()) return {};
  TRY(context_.wait_until(wait, [&] {
    update();
    return !condition();
  }));
  return {};
}

std::string CanaryTraffic::find_replica(const cluster::RaftGroupView& group, Side side) const {
  const auto at = std::ranges::find_if(
      group.replicas, [&](const auto& replica) { return is_on(side, replica.node); });
  return at == group.replicas.end() ? "" : at->node;
}

Result<GroupKeys> CanaryTraffic::move_leaders(const GroupKeys& keys,
                                              Side side,
                                              bool with_meta_leader) {
  cluster::LeaderMoves moves;
  if (keys.empty() && !with_meta_leader) return GroupKeys();
  const auto attempt = [&]() -> Result<Failures> {
    const auto now = context_.poller.fetch();
    for (const auto& [key, group] : cluster::raft_groups(now)) {
      const auto next = keys.contains(key) ? find_replica(group, side) : "";
      if (!next.empty() && is_movable(context_.plan, group, now) &&
          !is_on(side, group.leader()->node))
        moves[key] = next;
    }
    auto failures = transfer_leaders(context_, moves, std::chrono::seconds(10));
    if (with_meta_leader) TRY(move_meta_leader_to(context_, analysis_.servers_on(side)));
    return failures;
  };

  // Send notes about elections to the log, so that they do not obscure the result.
  const auto add_note = std::exchange(
      context_.add_note, [](const std::string& note) { base::log::info("canary: {}", note); });
  auto moved = run_best_effort(context_, {.failure = "could not move leaders", .attempt = attempt});
  context_.add_note = add_note;
  TRY(std::move(moved));
  return keys_of(moves);
}

Result<bool> CanaryTraffic::move_clients(const std::set<std::string>& instances, Side side) {
  if (instances.empty() || !context_.plan.policy.drain.adaptive || !context_.poller.system())
    return false;
  bool has_disconnected = false;
  const auto attempt = [&]() -> Result<bool> {
    const auto all = TRY(list_connections(context_.poller, cluster::Poller::Subjects::detail));
    std::map<std::string, std::vector<nats::ConnInfo>> misplaced;  // by node
    for (const auto& [node, client] : all) {
      if (!is_on(side, node) && instances.contains(cluster::instance_name(client)) &&
          may_disconnect_for_test(client))
        misplaced[node].push_back(client);
    }
    for (const auto& [node, waiting] : misplaced) {
      const auto arrivals = TRY(BatchMover(context_).move_and_record(node, waiting, all));
      has_disconnected = true;
      if (!arrivals.missing.empty()) return false;
    }
    return !misplaced.empty();
  };
  for (int round = 0; round < kMaxClientMoves; ++round) {
    const auto may_remain = attempt();
    if (!may_remain) base::log::info("canary: could not move clients: {}", may_remain.error().what);
    if (!may_remain || !*may_remain) break;
  }
  TRY(base::check_canceled());
  return has_disconnected;
}

}  // namespace actions
