// SPDX-License-Identifier: Apache-2.0
#include "playbook/forecast.h"

#include "base/text.h"
#include "playbook/playbook.h"
#include "playbook/scaling_window.h"
#include "rules/behavior.h"

#include <algorithm>
#include <bit>
#include <chrono>
#include <cmath>
#include <utility>

#include <fmt/core.h>

namespace playbook {

namespace {

using namespace std::chrono_literals;
using base::nanoseconds;

// Measured by `make bench SUITE=disruption`, with three servers on one host with two cores.
constexpr nanoseconds kRejoinTime = 2s;  // leader transfer in lame duck mode, and first heartbeats
constexpr nanoseconds kTimePerGroup = 5ms;  // to reopen, elect, scale or verify one Raft group
// When 100 groups are scaled up together, one needs a second election in about half of the runs.
constexpr nanoseconds kRepeatedElection = 3s;
// Among 50 streams with publishers, a few always repeat their election (measured on 2.12.15).
constexpr nanoseconds kRepeatedStreamElections = 9s;
constexpr nanoseconds kMetaSnapshotTime = 1s;  // after each scaling, the meta leadership moves
// Before 2.11, each round returns half of the leaders to their server.
constexpr nanoseconds kLeaderRound = 1s;
// To write the index at a shutdown, and to load it. Measured with five million subjects on 2.14.5.
constexpr nanoseconds kTimePerSubject = 1800ns;
constexpr std::uint64_t kLoadedBytesPerSecond = 2'000'000'000;  // a start reads only an index
constexpr std::uint64_t kCopiedBytesPerSecond = 40'000'000;     // messages of 1 kB
// Content verification makes each replica the leader in turn, and takes one round trip per message.
// Measured with 1 to 400 R3 streams.
constexpr int kVerifyLeaderChanges = 2;
constexpr nanoseconds kVerifyPerMessage = 100us;

nanoseconds soak_time(const Step& step) {
  const auto time = base::parse_duration(step.argument("for"));
  return time ? *time : nanoseconds(0);
}

nanoseconds transfer_time(std::uint64_t bytes, std::uint64_t bytes_per_second) {
  return base::milliseconds(bytes * 1000 / std::max<std::uint64_t>(bytes_per_second, 1));
}

int leader_rounds(const std::string& version, std::size_t groups) {
  return rules::Behavior("preferred-leader").is_missing_in(version) ? std::bit_width(groups) : 1;
}

// Returns how many steps with the step's effect share the scaling, or 0 if it is not one of them.
// Assumes that the streams are spread over the first servers.
int share_of_scaling(const Steps& steps, const plan::Replication& replication, const Step& step) {
  if (!step.is_of_member()) return scales_per_server(steps) ? 0 : 1;
  const auto members = members_of(steps);
  const auto servers = std::min(std::ssize(members), std::ssize(replication.names));
  return std::ranges::find(members, step.node) - members.begin() < servers
             ? static_cast<int>(servers)
             : 0;
}

// Returns the part of a step's duration that depends on the platform and on the data of JetStream.
// The servers run `version` at that time.
nanoseconds size_dependent_time(const plan::Plan& plan,
                                const plan::ClusterView& view,
                                const Step& step,
                                const std::string& version) {
  const auto scaled = std::ssize(view.replication.names);
  switch (step.type().effect) {
    case Effect::adds_replicas:
      return kTimePerGroup * scaled + kRepeatedElection * std::min(scaled, 100L) / 100 +
             kRepeatedStreamElections * std::min(static_cast<int>(view.replication.streams), 50) /
                 50 +
             copy_time(view.replication);
    case Effect::restores_replicas:
      return kTimePerGroup * scaled +
             kLeaderRound * leader_rounds(plan.release.version, view.replication.names.size());
    case Effect::moves_replicas:
      return transfer_time(view.excluded_bytes, kCopiedBytesPerSecond);
    case Effect::backs_up_streams:
      return transfer_time(view.stream_bytes, kCopiedBytesPerSecond);
    case Effect::reads_replicas:
      return kVerifyLeaderChanges * kLeaderRound *
                 leader_rounds(version, static_cast<std::size_t>(view.verified_replicas / 3)) +
             kTimePerGroup * view.verified_replicas +
             std::max(kVerifyPerMessage * view.verified_messages,
                      transfer_time(view.verified_bytes, plan.policy.jetstream.verify_rate));
    case Effect::restarts_server:
    case Effect::adds_server:
      break;
    default:
      return {};
  }

  // The temporary node runs on the platform of the member that it copies.
  const bool is_member = step.type().restarts_member() || !plan.temp_node;
  const auto at = view.nodes.find(is_member ? step.node : plan.temp_node->copy_from);
  if (at == view.nodes.end()) return {};
  auto node = at->second;
  if (!is_member || !node.jetstream) return node.restart_time;
  // Each scaled group gets up to two more replicas.
  node.groups += 2 * view.replication.names.size() / view.nodes.size();
  return kRejoinTime + node.restart_time + time_to_reopen_store(node) +
         kTimePerGroup * static_cast<std::int64_t>(node.groups);
}

nanoseconds rebalance_time(const plan::Plan& plan,
                           const Steps& steps,
                           const plan::ClusterView& view) {
  constexpr nanoseconds kRounds = 2s;  // about four; see actions/rebalance_clients.cc
  const auto clients = view.total_clients();
  if (clients == 0) return {};
  if (!has_many_clients(clients)) return kRounds;
  // Most clients try a restarted server last, so this takes about as long as another drain.
  const auto& node = plan.nodes.front().name;
  return drain_time(plan.policy.drain,
                    predict_drain_method(plan, steps, view, node),
                    estimate_clients_to_drain(plan, view, node));
}

}  // namespace

base::nanoseconds copy_time(const plan::Replication& replication) {
  return std::chrono::seconds(1 + (replication.disk + replication.memory) / kCopiedBytesPerSecond);
}

base::nanoseconds time_to_reopen_store(const plan::NodeView& node) {
  const auto groups = static_cast<std::int64_t>(node.groups);
  const auto consumers = groups - static_cast<std::int64_t>(node.streams);
  return shutdown_time(rules::Behavior("slow-shutdown").is_in(node.version) ? consumers : 0) +
         kTimePerGroup * groups + kTimePerSubject * static_cast<std::int64_t>(node.subjects) +
         transfer_time(node.stored, kLoadedBytesPerSecond);
}

base::nanoseconds shutdown_time(std::int64_t consumers) {
  return 10ms * consumers;
}

std::string describe_replication(const plan::Replication& replication) {
  return fmt::format(
      "{} and {} are scaled to R3 during the run: {} to copy in about {}, using {} of disk space "
      "and {} of memory",
      base::count_of(replication.streams, "stream"),
      base::count_of(replication.consumers, "consumer"),
      base::format_bytes(replication.disk + replication.memory),
      base::format_duration(copy_time(replication)),
      base::format_bytes(replication.disk),
      base::format_bytes(replication.memory));
}

Forecast forecast(const plan::Plan& plan, const Steps& steps, const plan::ClusterView& view) {
  Forecast result;
  result.has_many_clients = has_many_clients(view.total_clients());
  if (has_effect(steps, Effect::adds_replicas)) result.replication = view.replication;
  std::string version;  // of the servers with JetStream, at the current step
  for (const auto& [name, node] : view.nodes) {
    if (node.jetstream) version = node.version;
  }

  nanoseconds stable_for{};  // observed since the last change; counts for all following gates
  for (const auto& step : steps.list) {
    const auto& type = step.type();
    auto duration =
        type.duration + soak_time(step) + size_dependent_time(plan, view, step, version);
    const int share = type.changes_replicas() ? share_of_scaling(steps, view.replication, step) : 1;
    if (share == 0) {
      result.durations[step.id] = {};
      continue;
    }
    duration /= share;
    if (type.changes_replicas() && step.is_of_member()) duration += kMetaSnapshotTime;
    if (type.restarts_member()) version = plan.release.version;
    if (type.effect == Effect::balances_clients) duration += rebalance_time(plan, steps, view);

    if ((type.effect == Effect::drains_server || type.stops_server()) && !is_access_only(step)) {
      const auto method = predict_drain_method(plan, steps, view, step.node);
      const auto clients = estimate_clients_to_drain(plan, view, step.node);
      const bool disconnects = type.stops_server() || method != DrainMethod::lame_duck_mode;
      if (disconnects && clients > 0 && result.drains.emplace(step.node, method).second)
        duration += drain_time(plan.policy.drain, method, clients);
    }

    if (outdates_samples(step)) stable_for = {};
    if (step.gate && step.gate->stable_for > stable_for)
      duration += step.gate->stable_for - std::exchange(stable_for, step.gate->stable_for);
    result.durations[step.id] = duration;
    result.total += duration;
  }
  return result;
}

}  // namespace playbook
