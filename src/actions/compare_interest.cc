// SPDX-License-Identifier: Apache-2.0
#include "actions/action_factories.h"
#include "actions/common/best_effort.h"
#include "actions/jetstream/for_each_group.h"
#include "base/first_few.h"
#include "cluster/io/leaders.h"
#include "cluster/io/missing_subscriptions.h"
#include "cluster/io/stream_access.h"

#include <algorithm>
#include <mutex>

#include <fmt/core.h>

// compare-interest: checks that each server knows the subscriptions of the other servers, in its
// cluster and behind gateways (cluster/interest.h). Otherwise messages published there are lost,
// while streams have a leader, replicas are current and /healthz returns ok.
//
// A stream subscribes again when its leader changes, so natsctl requests a step-down, repeatedly
// until all servers know the leader's subscriptions: a server may consider a dropped subscription
// as sent (observed on 2.10.27, after two of three servers had been the leader). natsctl cannot
// repair subscriptions of clients and leaf nodes; in that case the run pauses and names those that
// must reconnect.
namespace actions {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;
using cluster::MissingInterest;
using cluster::Subscriptions;

using Missing = std::set<MissingInterest>;

constexpr base::nanoseconds kPollInterval = std::chrono::milliseconds(500);
constexpr base::nanoseconds kElectionTimeout = std::chrono::seconds(10);
constexpr base::nanoseconds kSubscribeTimeout = std::chrono::seconds(2);  // by a new leader

// Asks the stream leaders to step down and waits for new leaders. Returns the names of the streams
// whose leader stepped down. Skips streams that natsctl cannot access, or that have a damaged replica.
Result<std::set<std::string>> change_leaders(const Context& context, const Groups& streams) {
  cluster::StreamAccess access(context.plan, context.poller);
  std::mutex mutex;
  std::set<std::string> changed;
  const auto change = [&](const cluster::RaftGroupView& stream) -> Result<void> {
    if (!access.check(stream)) return {};
    if (auto asked = context.run.disruptions().step_down(context, access, stream); !asked)
      return asked.error().code == ErrorCode::canceled ? asked : Result<void>();
    const auto has_new_leader = [&] {
      const auto info = access.info(stream);
      const auto leader = info ? (*info)["cluster"]["leader"].text() : "";
      return !leader.empty() && leader != stream.leader()->node;
    };
    TRY(context.wait_until({.timeout = kElectionTimeout, .interval = kPollInterval},
                           has_new_leader));
    const std::lock_guard lock(mutex);
    changed.insert(stream.name());
    return {};
  };

  TRY(for_each_group(context, "moving leaders", streams, Concurrency::requests, change));
  return changed;
}

// Waits until the subscriptions exist again on any server. The new leader may never subscribe if
// its server has not loaded the config with the import yet.
Result<void> wait_for_leaders(Context& context,
                              const std::vector<const plan::Node*>& members,
                              const Missing& missing) {
  const auto have_subscribed = [&] {
    const auto subscriptions = cluster::fetch_subscriptions(context.poller, members);
    return std::all_of(missing.begin(), missing.end(), [&](const MissingInterest& one) {
      return std::any_of(
          subscriptions.servers.begin(), subscriptions.servers.end(), [&](const auto& server) {
            return server.second.own.contains(one.subscription);
          });
    });
  };
  TRY(context.wait_until(
      {"waiting for the new leaders to subscribe", kSubscribeTimeout, kPollInterval},
      have_subscribed));
  return {};
}

// Retries find_missing_subscriptions() until all members have responded.
Result<std::pair<Missing, Subscriptions>> compare_all_members(
    const Context& context, const std::vector<const plan::Node*>& servers) {
  base::Wait wait{.timeout = context.plan.policy.gates.timeout, .interval = kPollInterval};
  std::pair<Missing, Subscriptions> found;
  std::string problem;
  const auto have_all_responded = [&]() -> Result<bool> {
    found = TRY(cluster::find_missing_subscriptions(context.poller, servers, context.step.node));
    const auto& members = context.plan.nodes;
    const auto silent = std::ranges::find_if(
        members, [&](const auto& node) { return found.second.failed.contains(node.name); });
    if (silent == members.end()) return true;
    problem = silent->name + ": " + found.second.unchecked.at(silent->name);
    wait.progress = "waiting for the subscription list from " + silent->name;
    return false;
  };
  if (!TRY(context.wait_until(wait, have_all_responded))) return Error(ErrorCode::refused, problem);
  return found;
}

StepResult compare_and_repair_interest(Context& context) {
  const auto members = cluster::comparable_servers(context.plan);
  if (members.size() < 2) return {};

  const auto started = context.clock.now();
  std::set<std::string> moved;
  for (int round = 0;; ++round) {
    const auto [missing, subscriptions] = TRY(compare_all_members(context, members));
    for (const auto& [node, what] : subscriptions.unchecked) {
      const bool is_relevant = context.step.node.empty() || context.step.node == node;
      if (round == 0 && is_relevant) context.add_note(fmt::format("{}: {}", node, what));
    }
    if (missing.empty()) break;

    const auto leaders = cluster::find_leaders(context.poller);
    const auto causes = cluster::find_causes(context.poller, missing, subscriptions, leaders);
    const bool has_time = context.clock.now() - started < context.plan.policy.gates.timeout;
    std::set<std::string> now;
    if (has_time)
      now = TRY(change_leaders(context, {causes.streams.begin(), causes.streams.end()}));
    if (now.empty()) {
      std::vector<std::string> sentences;
      for (const auto& finding : causes.findings)
        sentences.push_back(findings::to_line(finding));
      Failure failure(
          {ErrorCode::refused, base::first_few(sentences, sentences.size(), missing.size())});
      failure.has_missing_interest = true;
      return failure;
    }

    base::report_progress(name_groups(now) + ": leadership transferred");
    moved.insert(now.begin(), now.end());
    TRY(wait_for_leaders(context, members, missing));
  }

  if (moved.empty()) return {};
  context.add_note(
      fmt::format("{} missed messages because some servers were unaware of the stream's "
                  "subscriptions; a leadership transfer restored the subscriptions",
                  name_groups(moved)));
  return {};
}

}  // namespace

Action compare_interest() {
  return {.name = "compare-interest", .apply = compare_and_repair_interest};
}

}  // namespace actions
