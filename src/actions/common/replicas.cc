// SPDX-License-Identifier: Apache-2.0
#include "actions/common/replicas.h"

#include "cluster/leaders.h"
#include "cluster/restart_risks.h"
#include "gates/jetstream_context.h"

#include <fmt/core.h>

namespace actions {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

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
  const auto& group = jetstream.groups.at(key);
  const auto not_yet = [&](const std::string& reason) {
    return Error(ErrorCode::timeout, reason).in(group.name());
  };
  const auto* leader = group.leader();
  if (!leader) return not_yet("no leader");
  const auto expected = leader->expected_replicas();
  if (std::ssize(group.replicas) != expected || std::ssize(leader->replicas()) + 1 != expected)
    return not_yet(fmt::format("{} of {} replicas", group.replicas.size(), expected));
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

bool is_deleted(Context& context, const std::string& key) {
  const auto now = poll_all_streams(context);
  return now && !cluster::raft_groups(*now).contains(key);
}

Result<void> retry(Context& context,
                   base::nanoseconds timeout,
                   const std::function<Result<void>()>& attempt) {
  constexpr auto kRetryInterval = std::chrono::milliseconds(400);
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

Result<void> wait_for_replicas(Context& context,
                               const std::set<std::string>& keys,
                               base::nanoseconds timeout) {
  if (keys.empty()) return {};
  return retry(context, timeout, [&]() -> Result<void> {
    const auto jetstream = TRY(complete_jetstream_state(context));
    for (const auto& [key, group] : jetstream.groups) {
      const bool is_ignored = group.is_ephemeral() || group.may_be_recreated() ||
                              cluster::is_known_unhealthy(context.plan, group);
      if (!is_ignored && (keys.contains(key) || keys.contains(group.stream_key())))
        TRY(check_replicas_current(jetstream, key));
    }
    return {};
  });
}

Result<void> transfer_leaders(Context& context,
                              cluster::StreamAccess& access,
                              const std::map<std::string, std::string>& node_by_key,
                              base::nanoseconds timeout) {
  return retry(context, timeout, [&]() -> Result<void> {
    const auto jetstream = TRY(complete_jetstream_state(context));
    Result<void> result;
    for (const auto& [key, node] : node_by_key) {
      const auto at = jetstream.groups.find(key);
      if (at == jetstream.groups.end() || !at->second.replica_on(node)) continue;
      const auto& group = at->second;
      const auto* leader = group.leader();
      if (leader && leader->node == node) continue;
      result = Error(ErrorCode::timeout, group.name() + " is not yet led by " + node);
      if (!leader || !check_replicas_current(jetstream, key)) continue;
      auto* api = TRY(access.api(group));
      TRY(api->step_down(group,
                         cluster::supports_placement(jetstream.samples, leader->node) ? node : ""));
    }
    return result;
  });
}

}  // namespace actions
