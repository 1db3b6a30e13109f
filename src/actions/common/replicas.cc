// SPDX-License-Identifier: Apache-2.0
#include "actions/common/replicas.h"

#include "actions/common/for_each_group.h"
#include "base/text.h"
#include "cluster/leaders.h"
#include "cluster/restart_risks.h"

#include <algorithm>
#include <atomic>
#include <mutex>
#include <utility>

#include <fmt/core.h>

namespace actions {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

constexpr base::nanoseconds kRetryInterval = std::chrono::milliseconds(400);
// From 2.11 on, the response to a step-down comes before the election. Without a pause, a thousand
// elections would run at once. Older servers wait this long themselves.
constexpr base::nanoseconds kStepDownInterval = std::chrono::milliseconds(250);

// Without the data of a server, its groups would appear to be deleted.
Result<gates::JetStreamContext> complete_jetstream_state(Context& context) {
  context.poller.renew_jetstream();
  const auto now = context.poller.poll_now();
  auto jetstream = gates::make_jetstream_context(
      {context.plan, context.step, now, context.before, context.clock.now()});
  for (const auto* missing : {&jetstream.unavailable, &jetstream.disabled}) {
    if (!missing->empty())
      return Error(ErrorCode::timeout, missing->begin()->second).in(missing->begin()->first);
  }
  return jetstream;
}

Result<void> check_replicas_current(const gates::JetStreamContext& jetstream,
                                    const std::string& key) {
  const auto& group = jetstream.groups->at(key);
  const auto not_yet = [&](const std::string& reason) {
    return Error(ErrorCode::timeout, reason).in(group.name());
  };
  const auto* leader = group.leader();
  if (!leader) return not_yet("no leader");
  const auto expected = leader->expected_replicas();
  for (const auto count : {group.replicas.size(), leader->replicas().size() + 1}) {
    if (std::cmp_not_equal(count, expected))
      return not_yet(fmt::format("{}, expected {}", base::count_of(count, "replica"), expected));
  }
  for (const auto& peer : leader->replicas()) {
    const auto problem = gates::replica_problem(jetstream, key, group, peer);
    if (!problem.empty()) return not_yet(peer.name + ": " + problem);
  }
  if (leader->consumer) return {};
  // A leader reports a new replica as current before that has received the messages.
  for (const auto& replica : group.replicas) {
    const auto earlier = gates::leader_state_before(jetstream, key, replica);
    if (&replica != leader && !(earlier && cluster::has_reached(replica, *earlier)))
      return not_yet(fmt::format("{} is at sequence {} of {}",
                                 replica.node,
                                 replica.stream->state.last_seq,
                                 leader->stream->state.last_seq));
  }
  return {};
}

Result<void> paced_step_down(const Context& context,
                             cluster::StreamAccess& access,
                             const cluster::RaftGroupView& group,
                             const std::string& next_leader) {
  const auto end = context.clock.now() + kStepDownInterval;
  auto* api = TRY(access.api(group));
  TRY(api->step_down(group, next_leader));
  return context.pause(end - context.clock.now());
}

// Removes the keys of the groups that are done or deleted. Returns an error if any remain.
Result<void> run_round(Context& context,
                       const std::string& activity,
                       std::set<std::string>& keys,
                       const GroupAttempt& attempt) {
  const auto jetstream = TRY(complete_jetstream_state(context));
  std::erase_if(keys, [&](const auto& key) { return !jetstream.groups->contains(key); });
  Groups groups;
  for (const auto& key : keys)
    groups.push_back(&jetstream.groups->at(key));
  cluster::StreamAccess access(context.plan, context.poller);
  std::mutex mutex;
  Result<void> result;
  TRY(for_each_group(context, activity, groups, Concurrency::requests, [&](const auto& group) {
    auto attempted = attempt({jetstream, access}, group);
    const std::lock_guard lock(mutex);
    if (attempted) keys.erase(group.key());
    if (result) result = std::move(attempted);
    return Result<void>();
  }));
  return result;
}

}  // namespace

Result<cluster::Snapshot> poll_all_streams(Context& context) {
  cluster::Snapshot now;
  const auto attempt = [&]() -> Result<void> {
    now = TRY(complete_jetstream_state(context)).samples;
    return {};
  };
  TRY(retry(context, context.plan.policy.gates.timeout, attempt));
  return now;
}

bool is_deleted(Context& context, const cluster::RaftGroupView& group) {
  const auto now = poll_all_streams(context);
  if (!now) return false;
  const auto groups = cluster::raft_groups(*now);
  const auto at = groups.find(group.key());
  return at == groups.end() || at->second.created() > group.replicas.front().sample->jsz.now;
}

Result<void> retry(Context& context,
                   base::nanoseconds timeout,
                   const std::function<Result<void>()>& attempt) {
  base::Wait wait{.timeout = timeout, .interval = kRetryInterval};
  Result<void> result;
  const auto succeeds = [&] {
    result = attempt();
    if (!result) wait.progress = result.error().what;
    return static_cast<bool>(result);
  };
  TRY(context.wait_until(wait, succeeds));
  return result;
}

Result<void> retry_for_groups(Context& context,
                              const std::string& activity,
                              std::set<std::string> keys,
                              base::nanoseconds patience,
                              const GroupAttempt& attempt) {
  if (keys.empty()) return {};
  const auto total = keys.size();
  auto last_success = context.clock.now();
  base::Wait wait{.interval = kRetryInterval};
  Result<void> result;
  TRY(context.wait_until(wait, [&] {
    const auto pending = keys.size();
    result = run_round(context, activity, keys, attempt);
    if (result) return true;
    if (keys.size() < pending) last_success = context.clock.now();
    wait.progress = fmt::format(
        "{}: {} of {} done; {}", activity, total - keys.size(), total, result.error().what);
    return context.clock.now() - last_success >= patience;
  }));
  return result;
}

Result<void> wait_for_replicas(Context& context,
                               const std::set<std::string>& keys,
                               base::nanoseconds timeout) {
  if (keys.empty()) return {};
  return retry(context, timeout, [&]() -> Result<void> {
    const auto jetstream = TRY(complete_jetstream_state(context));
    std::size_t total = 0;
    std::size_t current = 0;
    Result<void> result;
    for (const auto& [key, group] : *jetstream.groups) {
      if ((!keys.contains(key) && !keys.contains(group.stream_key())) || group.is_ephemeral() ||
          group.may_be_recreated() || cluster::is_known_unhealthy(context.plan, group))
        continue;
      auto checked = check_replicas_current(jetstream, key);
      ++total;
      if (checked) ++current;
      if (result) result = std::move(checked);
    }
    if (result) return {};
    return std::move(result).error().in(
        fmt::format("{} of {} have current replicas", current, total));
  });
}

Result<std::size_t> request_step_downs(const Context& context,
                                       const cluster::RaftGroups& groups,
                                       const cluster::LeaderMoves& moves) {
  Groups moved;
  for (const auto& [key, node] : moves)
    moved.push_back(&groups.at(key));
  std::stable_partition(
      moved.begin(), moved.end(), [](const auto* group) { return group->consumer.empty(); });
  cluster::StreamAccess access(context.plan, context.poller);
  std::atomic<std::size_t> accepted = 0;
  const auto request = [&](const cluster::RaftGroupView& group) -> Result<void> {
    if (!access.check(group)) return {};
    auto requested = paced_step_down(context, access, group, moves.at(group.key()));
    if (requested) ++accepted;
    // The group may be gone, or without a leader at this moment.
    return requested || requested.error().code == ErrorCode::timeout ? requested : Result<void>();
  };
  TRY(for_each_group(context, "moving leaders", moved, Concurrency::requests, request));
  return accepted.load();
}

Result<void> transfer_leaders(Context& context,
                              const std::map<std::string, std::string>& node_by_key,
                              base::nanoseconds patience) {
  std::set<std::string> keys;
  for (const auto& [key, node] : node_by_key)
    keys.insert(key);
  const auto transfer = [&](const Round& round,
                            const cluster::RaftGroupView& group) -> Result<void> {
    const auto& node = node_by_key.at(group.key());
    const auto* leader = group.leader();
    if (!group.replica_on(node) || (leader && leader->node == node)) return {};
    if (leader && check_replicas_current(round.jetstream, group.key())) {
      const bool can_choose = cluster::supports_placement(round.jetstream.samples, leader->node);
      TRY(paced_step_down(context, round.access, group, can_choose ? node : ""));
    }
    return Error(ErrorCode::timeout, group.name() + " is not yet led by " + node);
  };
  return retry_for_groups(context, "moving leaders", std::move(keys), patience, transfer);
}

}  // namespace actions
