// SPDX-License-Identifier: Apache-2.0
#include "actions/action_factories.h"
#include "actions/leaders.h"
#include "actions/manual_commands.h"
#include "base/first_few.h"
#include "base/text.h"
#include "checks/preflight.h"
#include "platform/for_each_node_parallel.h"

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

using Missing = std::set<MissingInterest>;

constexpr base::nanoseconds kPollInterval = std::chrono::milliseconds(500);
// A busy server processes subscriptions late.
constexpr base::nanoseconds kMissingDuration = std::chrono::seconds(3);
constexpr base::nanoseconds kElectionTimeout = std::chrono::seconds(10);
constexpr base::nanoseconds kSubscribeTimeout = std::chrono::seconds(2);  // by a new leader
constexpr std::size_t kMaxFindings = 5;

// Returns the servers that can be compared: the members, and the excluded servers that the plan
// describes.
std::vector<const plan::Node*> servers_of(const plan::Plan& plan) {
  std::vector<const plan::Node*> servers;
  for (const auto* nodes : {&plan.nodes, &plan.excluded_nodes}) {
    for (const auto& node : *nodes)
      servers.push_back(&node);
  }
  return servers;
}

struct Subscriptions {
  std::map<std::string, cluster::Interest> servers;
  std::map<std::string, std::string> unchecked;  // by node: what was not checked, and why
  std::set<std::string> failed;                  // those of them whose requests failed
};

Subscriptions fetch_subscriptions(const cluster::Poller& poller,
                                  const std::vector<const plan::Node*>& members) {
  Subscriptions subscriptions;
  std::mutex mutex;
  platform::for_each_node_parallel(members, [&](const plan::Node& node) {
    auto interest = poller.interest(node.name);
    const std::lock_guard guard(mutex);
    if (!interest) {
      subscriptions.unchecked[node.name] = fmt::format(
          "no response: {}; subscriptions known to it were not checked", interest.error().what);
      subscriptions.failed.insert(node.name);
      return;
    }
    if (interest->is_too_large) {
      subscriptions.unchecked[node.name] =
          fmt::format("subscriptions known to it were not checked: it has more than {}",
                      cluster::kMaxSubscriptions);
      return;
    }
    if (interest->hides_gateways)
      subscriptions.unchecked[node.name] =
          "subscriptions behind its gateways were not checked: releases before 2.10.26 do not list "
          "them";
    subscriptions.servers[node.name] = *std::move(interest);
  });
  return subscriptions;
}

// Returns the subscriptions that are missing at every poll for kMissingDuration, and the last poll.
// `node`: only those between it and other servers; empty: all.
std::pair<Missing, Subscriptions> find_missing_subscriptions(
    const cluster::Poller& poller,
    base::Clock& clock,
    const std::stop_token& stop,
    const std::vector<const plan::Node*>& members,
    const std::string& node) {
  const auto started = clock.now();
  std::optional<Missing> missing;
  for (;;) {
    auto subscriptions = fetch_subscriptions(poller, members);
    auto now = cluster::missing_interest(subscriptions.servers);
    std::erase_if(now, [&](const MissingInterest& one) {
      const bool is_relevant = node.empty() || one.at == node || one.unknown_to == node;
      return !is_relevant || (missing && !missing->contains(one));
    });
    missing = std::move(now);
    const bool is_done = missing->empty() || clock.now() - started >= kMissingDuration;
    if (is_done || !clock.wait(kPollInterval, stop))
      return {*std::move(missing), std::move(subscriptions)};
  }
}

// Returns the stream that owns the subscription; nullptr if it is not a stream's. A stream
// subscribes to its subjects and, as a mirror or with sources, to their delivery subjects.
const cluster::RaftGroupView* stream_of(const MissingInterest& missing,
                                        const Subscriptions& subscriptions,
                                        const LeaderOverview& leaders) {
  const auto& own = subscriptions.servers.at(missing.at).own;
  for (const auto& key : leaders.led_by(missing.at)) {
    const auto& group = leaders.groups.at(key);
    if (!group.consumer.empty() || group.account != missing.subscriber.account) continue;
    const auto& config = group.leader()->stream->config;
    for (const auto& subject : config.subjects) {
      const auto at = own.find({group.account, subject});
      if (at != own.end() && at->second.contains(missing.subscriber)) return &group;
    }
  }
  return nullptr;
}

std::string describe_subscriber(const cluster::Poller& poller, const MissingInterest& missing) {
  if (!missing.subscriber.leaf.empty()) return "leaf node " + missing.subscriber.leaf;
  const auto clients = poller.clients(missing.at);
  if (!clients) return fmt::format("subscriber cid:{}", missing.subscriber.cid);
  for (const auto& client : *clients) {
    if (client.cid == missing.subscriber.cid)
      return "client " + (client.name.empty() ? fmt::format("cid:{}", client.cid) : client.name);
  }
  return "a stream or consumer";
}

checks::Finding finding_of(const cluster::Poller& poller,
                           const MissingInterest& missing,
                           const cluster::RaftGroupView* stream) {
  const auto& [account, subject] = missing.subscription;
  return {
      missing.unknown_to,
      fmt::format("messages published there to '{}' (account {}) do not reach {} on {}: the "
                  "server does not know the subscription",
                  subject,
                  account,
                  stream ? stream->name() : describe_subscriber(poller, missing),
                  missing.at),
      stream ? fmt::format("as a user of account {}: nats stream cluster step-down {}",
                           stream->account,
                           stream->stream)
             : fmt::format("reconnect the subscriber if it is a client or leaf node, or restart {}",
                           missing.unknown_to),
      checks::Severity::warning};
}

// The first findings, with hints, and the streams that own missing subscriptions.
struct Causes {
  std::vector<checks::Finding> findings;
  std::set<const cluster::RaftGroupView*> streams;
};

Causes find_causes(const cluster::Poller& poller,
                   const Missing& missing,
                   const Subscriptions& subscriptions,
                   const LeaderOverview& leaders) {
  Causes causes;
  for (const auto& one : missing) {
    const auto* stream = stream_of(one, subscriptions, leaders);
    if (stream) causes.streams.insert(stream);
    if (causes.findings.size() < kMaxFindings)
      causes.findings.push_back(finding_of(poller, one, stream));
  }
  return causes;
}

// Makes the stream's leader step down and waits for another one. Returns false if natsctl has no
// user in the stream's account.
Result<bool> change_leader(const Context& context,
                           const LeaderOverview& leaders,
                           const cluster::RaftGroupView& stream) {
  auto api = open_api(context.plan, context.poller, leaders.snapshot, stream.domain);
  if (!api) return false;
  const auto is_accessible = api->has(stream);
  if (!is_accessible || !*is_accessible || !api->step_down(stream)) return false;
  const auto has_new_leader = [&] {
    const auto leader = api->leader_of(stream);
    return leader && !leader->empty() && *leader != stream.leader()->node;
  };
  TRY(context.wait_until(
      {"waiting for a new leader of " + stream.name(), kElectionTimeout, kPollInterval},
      has_new_leader));
  return true;
}

// Waits until the subscriptions exist again on any server. The new leader may never subscribe if
// its server has not loaded the config with the import yet.
Result<void> wait_for_leaders(Context& context,
                              const std::vector<const plan::Node*>& members,
                              const Missing& missing) {
  const auto have_subscribed = [&] {
    const auto subscriptions = fetch_subscriptions(context.poller, members);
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

// Like find_missing_subscriptions(), until all members have responded.
Result<std::pair<Missing, Subscriptions>> compare_all_members(
    const Context& context, const std::vector<const plan::Node*>& servers) {
  base::Wait wait{.timeout = context.plan.policy.gates.timeout, .interval = kPollInterval};
  std::pair<Missing, Subscriptions> found;
  std::string problem;
  const auto have_all_responded = [&]() -> Result<bool> {
    found = find_missing_subscriptions(
        context.poller, context.clock, context.stop, servers, context.step.node);
    if (context.stop.stop_requested()) return false;
    const auto& members = context.plan.nodes;
    const auto silent = std::ranges::find_if(
        members, [&](const auto& node) { return found.second.failed.contains(node.name); });
    if (silent == members.end()) return true;
    problem = silent->name + ": " + found.second.unchecked.at(silent->name);
    wait.progress = "waiting for the subscriptions of " + silent->name;
    return false;
  };
  if (!TRY(context.wait_until(wait, have_all_responded))) return Error(ErrorCode::refused, problem);
  return found;
}

Result<void> apply(Context& context) {
  const auto members = servers_of(context.plan);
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
    const auto leaders = find_leaders(context.poller);
    const auto causes = find_causes(context.poller, missing, subscriptions, leaders);
    const bool has_time = context.clock.now() - started < context.plan.policy.gates.timeout;
    std::set<std::string> now;
    for (const auto* stream : causes.streams) {
      if (has_time && TRY(change_leader(context, leaders, *stream))) now.insert(stream->name());
    }
    if (now.empty()) {
      std::vector<std::string> sentences;
      for (const auto& finding : causes.findings)
        sentences.push_back(finding.sentence());
      return Error(ErrorCode::refused, base::first_few(sentences, kMaxFindings, missing.size()));
    }
    context.report_progress(base::join({now.begin(), now.end()}, ", ") +
                            ": leadership transferred");
    moved.insert(now.begin(), now.end());
    TRY(wait_for_leaders(context, members, missing));
  }
  if (moved.empty()) return {};
  context.add_note(
      fmt::format("{}: messages published on some servers did not reach it, because they did not "
                  "know its subscriptions; resolved by a leadership transfer",
                  base::join({moved.begin(), moved.end()}, ", ")));
  return {};
}

std::vector<std::string> manual_commands(const plan::Plan& plan, const playbook::Step&) {
  Lines lines;
  for (const auto& node : plan.nodes) {
    lines.push_back(curl(node, "'/subsz?subs=1'") +
                    "   # subscriptions of its clients and streams,");
    lines.push_back(curl(node, "'/routez?subs=detail'") +
                    "   # and subscriptions known from other servers");
  }
  return lines;
}

}  // namespace

Action compare_interest() {
  return {.name = "compare-interest", .apply = apply, .manual_commands = manual_commands};
}

}  // namespace actions

std::vector<checks::Finding> checks::check_interest(const plan::Plan& plan,
                                                    cluster::Poller& poller,
                                                    base::Clock& clock) {
  using namespace actions;
  const auto members = servers_of(plan);
  if (members.size() < 2) return {};
  const auto [missing, subscriptions] = find_missing_subscriptions(poller, clock, {}, members, "");
  auto findings = find_causes(poller, missing, subscriptions, find_leaders(poller)).findings;
  for (const auto& [node, what] : subscriptions.unchecked)
    findings.push_back({node, what, {}, checks::Severity::note});
  return findings;
}
