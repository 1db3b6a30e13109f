// SPDX-License-Identifier: Apache-2.0
#include "cluster/io/missing_subscriptions.h"

#include "base/shell.h"
#include "base/wait.h"
#include "platform/for_each_node_parallel.h"

#include <algorithm>
#include <mutex>
#include <optional>
#include <span>

#include <fmt/core.h>

namespace cluster {

namespace {

const findings::Kind kMissingSubscription(
    {.id = "missing-subscription",
     .severity = findings::Severity::note,
     .why = "These messages are lost even though all health checks pass.",
     .explanation = "Every subscription must propagate to the other servers in the cluster and "
                    "across gateways. A server can miss a subscription after a route reconnects. "
                    "During a run, natsctl restores a stream's subscriptions by moving the stream "
                    "leader. If the subscription belongs to a client or leaf node, the run pauses "
                    "until that subscriber has reconnected.",
     .source = "seen with 2.10.27"});

constexpr base::nanoseconds kInterestPollInterval = std::chrono::milliseconds(500);
// A busy server processes subscriptions late.
constexpr base::nanoseconds kMissingDuration = std::chrono::seconds(3);
constexpr std::size_t kMaxMissingSubscriptions = 5;  // maximum number reported as findings

// Each server lists the subscriptions of all its peers, at about 1 KiB of memory each while natsctl
// parses the response.
std::size_t count_concurrent_servers(const Snapshot& now) {
  constexpr std::int64_t kMaxPendingSubscriptions = 50'000;
  std::int64_t most = 1;
  for (const auto& [node, sample] : now.nodes) {
    const auto count = sample.varz ? sample.varz->subscriptions.value_or(0) : 0;
    if (count <= kMaxSubscriptions) most = std::max(most, count);
  }
  return static_cast<std::size_t>(std::max<std::int64_t>(1, kMaxPendingSubscriptions / most));
}

// Returns the stream that owns the subscription; nullptr if it is not a stream's. A stream
// subscribes to its subjects and, as a mirror or with sources, to their delivery subjects.
const RaftGroupView* owning_stream(const MissingInterest& missing,
                                   const Subscriptions& subscriptions,
                                   const LeaderOverview& leaders) {
  const auto& own = subscriptions.servers.at(missing.at).own;
  for (const auto& key : leaders.led_by(missing.at)) {
    const auto& group = leaders.groups.at(key);
    if (!group.consumer.empty() || group.account_id() != missing.subscriber.account) continue;
    const auto& config = group.leader()->stream->config;
    for (const auto& subject : config.subjects) {
      const auto at = own.find({missing.subscriber.account, subject});
      if (at != own.end() && at->second.contains(missing.subscriber)) return &group;
    }
  }
  return nullptr;
}

std::string describe_subscriber(const Poller& poller, const MissingInterest& missing) {
  if (!missing.subscriber.leaf.empty()) return "leaf node " + missing.subscriber.leaf;
  const auto clients = poller.clients(missing.at);
  if (!clients) return fmt::format("subscriber cid:{}", missing.subscriber.cid);
  for (const auto& client : *clients) {
    if (client.cid == missing.subscriber.cid)
      return "client " + (client.name.empty() ? fmt::format("cid:{}", client.cid) : client.name);
  }
  return "a stream or consumer";
}

findings::Finding missing_subscription(const Poller& poller,
                                       const MissingInterest& missing,
                                       const RaftGroupView* stream) {
  const auto& [account, subject] = missing.subscription;
  return kMissingSubscription.at(
      missing.unknown_to,
      fmt::format("Messages published on this server to '{}' (account {}) do not reach {} on {}.",
                  subject,
                  account,
                  stream ? stream->name() : describe_subscriber(poller, missing),
                  missing.at),
      stream
          ? fmt::format(
                "As a user of account {}, run:\n  {}",
                stream->account,
                base::printed_command({"nats", "stream", "cluster", "step-down"}, {stream->stream}))
          : fmt::format("Reconnect the subscriber if it is a client or leaf node, or restart {}.",
                        missing.unknown_to));
}

}  // namespace

std::vector<const plan::Node*> comparable_servers(const plan::Plan& plan) {
  std::vector<const plan::Node*> servers;
  for (const auto* nodes : {&plan.nodes, &plan.excluded_nodes}) {
    for (const auto& node : *nodes)
      servers.push_back(&node);
  }
  return servers;
}

Subscriptions fetch_subscriptions(const Poller& poller,
                                  const std::vector<const plan::Node*>& members) {
  Subscriptions subscriptions;
  std::mutex mutex;
  const auto fetch = [&](const plan::Node& node) {
    auto interest = poller.interest(node.name);
    const std::lock_guard guard(mutex);
    if (!interest) {
      subscriptions.unchecked[node.name] =
          fmt::format("subscriptions were not checked because the server did not respond: {}",
                      interest.error().what);
      subscriptions.failed.insert(node.name);
      return;
    }
    if (interest->is_too_large) {
      subscriptions.unchecked[node.name] = fmt::format(
          "subscriptions were not checked: the server has more than {}", kMaxSubscriptions);
      return;
    }
    if (interest->hides_gateways)
      subscriptions.unchecked[node.name] =
          "gateway subscriptions were not checked: versions before 2.10.26 do not list them";
    subscriptions.servers[node.name] = *std::move(interest);
  };
  const auto at_once = count_concurrent_servers(poller.cached());
  for (auto rest = std::span(members); !rest.empty();) {
    const auto some = rest.first(std::min(at_once, rest.size()));
    platform::for_each_node_parallel({some.begin(), some.end()}, fetch);
    rest = rest.subspan(some.size());
  }
  return subscriptions;
}

base::Result<std::pair<std::set<MissingInterest>, Subscriptions>> find_missing_subscriptions(
    const Poller& poller, const std::vector<const plan::Node*>& members, const std::string& node) {
  Subscriptions subscriptions;
  std::optional<std::set<MissingInterest>> missing;
  const auto have_all_arrived = [&] {
    subscriptions = {};  // avoids holding two lists in memory
    subscriptions = fetch_subscriptions(poller, members);
    auto now = missing_interest(subscriptions.servers);
    std::erase_if(now, [&](const MissingInterest& one) {
      const bool is_relevant = node.empty() || one.at == node || one.unknown_to == node;
      return !is_relevant || (missing && !missing->contains(one));
    });
    missing = std::move(now);
    return missing->empty();
  };
  TRY(base::wait_until(
      {"waiting for subscriptions to reach all servers", kMissingDuration, kInterestPollInterval},
      have_all_arrived));
  return std::pair(*std::move(missing), std::move(subscriptions));
}

Causes find_causes(const Poller& poller,
                   const std::set<MissingInterest>& missing,
                   const Subscriptions& subscriptions,
                   const LeaderOverview& leaders) {
  Causes causes;
  for (const auto& one : missing) {
    const auto* stream = owning_stream(one, subscriptions, leaders);
    if (stream) causes.streams.insert(stream);
    if (causes.findings.size() < kMaxMissingSubscriptions)
      causes.findings.push_back(missing_subscription(poller, one, stream));
  }
  return causes;
}

}  // namespace cluster
