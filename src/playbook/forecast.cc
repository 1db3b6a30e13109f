// SPDX-License-Identifier: Apache-2.0
#include "playbook/forecast.h"

#include "base/text.h"
#include "playbook/large_clusters.h"
#include "playbook/playbook.h"
#include "rules/changes.h"

#include <algorithm>
#include <bit>
#include <chrono>
#include <cmath>
#include <set>

#include <fmt/core.h>

namespace playbook {

namespace {

using namespace std::chrono_literals;
using base::nanoseconds;

// Mean jitter factor: a pause is a uniformly random part of the maximum, but at least half of it.
constexpr double kJitter = 0.625;
// See actions/common/client_drain.cc.
constexpr nanoseconds kUnusedGrace = 1s;  // if no client reacts to the notification
constexpr nanoseconds kPerClient = 10ms;
constexpr nanoseconds kMaxPerBatch = 500ms;
constexpr nanoseconds kBatchCheck = 100ms;  // until monitoring shows the clients elsewhere
// Measured by rehearsals with 40 to 1,000 clients per drain.
constexpr nanoseconds kRequestsPerClient = 2ms;  // one to notify it and one to disconnect it
constexpr nanoseconds kFinalCheckAndExit = 1s;
constexpr nanoseconds kRebalance = 2s;  // about four rounds; see actions/rebalance_clients.cc
constexpr nanoseconds kRampUp = 30s;    // for a rate-based drain; see clients/disconnect_rate.h
constexpr int kHopsPerMove = 2;         // most clients try a restarted server last
// Measured by `make bench SUITE=disruption`, with three servers on one host with two cores.
constexpr nanoseconds kLeaderTransfer = 1s;     // lame duck mode waits this long
constexpr nanoseconds kRaftContact = 1s;        // until a started server receives heartbeats
constexpr nanoseconds kRecoveryPerGroup = 5ms;  // closing and opening its files; 3 ms at load 7
constexpr nanoseconds kElectionPerGroup = 5ms;  // including the catch-up
constexpr nanoseconds kScalingPerGroup = 5ms;   // in each direction
// When 100 groups are scaled up together, one needs a second election in about half of the runs.
constexpr nanoseconds kRepeatedElection = 3s;
// Among 50 streams with publishers, a few always repeat their election (measured on 2.12.15).
constexpr nanoseconds kRepeatedStreamElections = 9s;
// Before 2.11, each round returns half of the leaders to their server.
constexpr nanoseconds kLeaderRound = 1s;
constexpr std::uint64_t kLoadedBytesPerSecond = 2'000'000'000;  // a start reads only an index
constexpr std::uint64_t kCopiedBytesPerSecond = 40'000'000;     // messages of 1 kB
// Content verification makes each replica the leader in turn, and takes one round trip per message.
// Measured with 1 to 400 R3 streams.
constexpr int kVerifyLeaderChanges = 2;
constexpr nanoseconds kVerifyPerReplica = 4ms;
constexpr nanoseconds kVerifyPerMessage = 100us;

nanoseconds soak_time(const Step& step) {
  const auto at = step.args.find("for");
  const auto time = base::parse_duration(at == step.args.end() ? "0" : at->second);
  return time ? *time : nanoseconds(0);
}

nanoseconds transfer_time(std::uint64_t bytes, std::uint64_t bytes_per_second) {
  return base::milliseconds(bytes * 1000 / std::max<std::uint64_t>(bytes_per_second, 1));
}

int leader_rounds(const std::string& version, std::size_t groups) {
  return rules::kPreferredLeader.is_missing_in(version) ? static_cast<int>(std::bit_width(groups))
                                                        : 1;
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
      return kScalingPerGroup * scaled + kRepeatedElection * std::min(scaled, 100L) / 100 +
             kRepeatedStreamElections * std::min(static_cast<int>(view.replication.streams), 50) /
                 50 +
             copy_time(view.replication);
    case Effect::restores_replicas:
      return kScalingPerGroup * scaled +
             kLeaderRound * leader_rounds(plan.release.version, view.replication.names.size());
    case Effect::moves_replicas:
      return transfer_time(view.excluded_bytes, kCopiedBytesPerSecond);
    case Effect::backs_up_streams:
      return transfer_time(view.stream_bytes, kCopiedBytesPerSecond);
    case Effect::reads_replicas:
      return kVerifyLeaderChanges * kLeaderRound *
                 leader_rounds(version, static_cast<std::size_t>(view.verified_replicas / 3)) +
             kVerifyPerReplica * view.verified_replicas +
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
  return kLeaderTransfer + node.restart_time + time_to_reopen_store(node) + kRaftContact +
         kElectionPerGroup * static_cast<std::int64_t>(node.groups);
}

class Simulation {
 public:
  Simulation(const plan::Plan& plan, const plan::ClusterView& view)
      : plan_(plan), view_(view), has_access_(plan.system_auth) {
    for (const auto& [name, node] : view.nodes) {
      if (node.reachable) load_[name] = node.clients;
      total_clients_ += node.clients;
      versions_[name] = node.version;
      if (node.jetstream) running_version_ = node.version;
      if (!node.advertises) not_advertising_.insert(name);
    }
    result_.before = load_;
    result_.has_many_clients = has_many_clients(total_clients_);
    update_max_clients();
  }

  void apply(const Step& step) {
    const auto& type = step.type();
    ForecastRow row{.step = step.id,
                    .takes = type.duration + soak_time(step) +
                             size_dependent_time(plan_, view_, step, running_version_)};
    if (type.restarts_member()) running_version_ = plan_.release.version;

    if (is_access_only(step)) {
      has_access_ = true;
    } else if (type.adds_temp_node()) {
      load_.try_emplace(step.node, 0.0);
      has_access_ = has_access_ || view_.can_share_temp_node;
    } else if (type.effect == Effect::drains_server) {
      if (drain_method_for(step.node) != DrainMethod::lame_duck_mode) drain(step.node, row);
    } else if (type.stops_server()) {
      if (drained_ != step.node) drain(step.node, row);
      if (type.restarts_member()) load_.try_emplace(step.node, 0.0);
      drained_.clear();
    } else if (type.effect == Effect::adds_replicas) {
      result_.replication = view_.replication;
    } else if (type.effect == Effect::balances_clients && has_access_) {
      if (plan_.temp_node && load_.contains(plan_.temp_node->node.name))
        drain(drained_ = plan_.temp_node->node.name, row);
      for (const auto& cluster : plan_.clusters())
        row.moved += rebalance(cluster, step);
      if (row.moved >= 0.5) row.takes += rebalance_time(row.moved);
    }

    if (type.needs_leases()) stable_for_ = {};
    if (step.gate && step.gate->stable_for > stable_for_)
      row.takes += step.gate->stable_for - std::exchange(stable_for_, step.gate->stable_for);

    row.clients = load_;
    update_max_clients();
    result_.moved += row.moved;
    result_.total += row.takes;
    result_.rows.push_back(std::move(row));
  }

  Forecast result() {
    result_.after = load_;
    return std::move(result_);
  }

 private:
  DrainMethod drain_method_for(const std::string& node) const {
    const bool can_move = has_access_ && !not_advertising_.contains(node);
    return can_drain_in_batches(plan_.policy.drain, can_move, version_of(node))
               ? choose_drain_method(total_clients_, view_.has_costly_authentication)
               : DrainMethod::lame_duck_mode;
  }

  nanoseconds rebalance_time(double moved) const {
    if (!result_.has_many_clients) return kRebalance;
    const auto rate = max_disconnect_rate(plan_.policy.drain, result_.peak_clients);
    const auto moving = base::milliseconds(std::lround(1000 * kHopsPerMove * moved / rate));
    return std::min((view_.has_costly_authentication ? kRampUp : kRebalance) + moving,
                    move_budget(plan_.policy.drain.duration, total_clients_));
  }

  void drain(const std::string& node, ForecastRow& row) {
    const auto at = load_.find(node);
    const double clients = (at == load_.end() ? 0.0 : at->second) + clients_of_probe(plan_);
    row.method = drain_method_for(node);
    row.takes += drain_time(plan_.policy.drain, row.method, clients);
    row.drained = drained_ = node;
    row.moved = stop_server(node);
  }

  // Returns the version that the node runs at this step. The temporary node is not in the cluster
  // view and runs the target release.
  std::string version_of(const std::string& node) const {
    const auto at = versions_.find(node);
    return at == versions_.end() ? plan_.release.version : at->second;
  }

  // Spreads the node's clients evenly over the rest of its cluster, and returns their number. If
  // there is no other server, they wait for the restart.
  double stop_server(const std::string& node) {
    const auto at = load_.find(node);
    if (at == load_.end()) return 0;
    const double clients = at->second;
    load_.erase(at);
    std::vector<double*> others;
    for (auto& [name, count] : load_) {
      if (plan_.cluster_of(name) == plan_.cluster_of(node)) others.push_back(&count);
    }
    if (others.empty()) disconnected_clients_[plan_.cluster_of(node)] += clients;
    for (auto* count : others)
      *count += clients / static_cast<double>(others.size());
    return clients;
  }

  // Moves clients from the servers above the target to those below the mean of their cluster, if
  // one exceeds the limit. Returns the number of moved clients.
  double rebalance(const std::string& cluster, const Step& step) {
    std::vector<double*> counts;
    double sum = 0;
    double max = 0;
    for (auto& [name, count] : load_) {
      if (plan_.cluster_of(name) != cluster) continue;
      counts.push_back(&count);
      sum += count;
      max = std::max(max, count);
    }

    const double mean = sum / std::max(1.0, static_cast<double>(counts.size()));
    if (max <= client_limit(step, mean)) return 0;

    const double target = rebalance_target(step, mean);
    double moved = 0;
    double room = 0;
    for (const auto* count : counts) {
      moved += std::max(0.0, *count - target);
      room += std::max(0.0, mean - *count);
    }
    for (auto* count : counts)
      *count = *count < mean ? *count + moved * (mean - *count) / room : std::min(*count, target);
    return moved;
  }

  void update_max_clients() {
    for (auto& [name, count] : load_)
      count += std::exchange(disconnected_clients_[plan_.cluster_of(name)], 0.0);
    for (const auto& [name, count] : load_) {
      if (count <= result_.peak_clients && !result_.peak_node.empty()) continue;
      result_.peak_clients = count;
      result_.peak_node = name;
    }
  }

  const plan::Plan& plan_;
  const plan::ClusterView& view_;
  bool has_access_;           // to the system account
  nanoseconds stable_for_{};  // observed since the last change; counts for all following gates
  std::map<std::string, std::string> versions_;  // before the run
  std::string running_version_;            // of the servers with JetStream, at the current step
  std::string drained_;                    // the node that has no clients until its restart
  std::set<std::string> not_advertising_;  // their clients are left to lame duck mode
  std::int64_t total_clients_ = 0;
  Load load_;
  std::map<std::string, double> disconnected_clients_;  // disconnected clients, by cluster
  Forecast result_;
};

}  // namespace

base::nanoseconds drain_time(const plan::Policy::Drain& drain, double clients) {
  if (clients < 0.5) return nanoseconds(0);
  const auto pacing = std::max(drain.duration - drain.grace, nanoseconds(0));
  const auto pause = std::min(static_cast<double>(nanoseconds(1s).count()),
                              static_cast<double>(pacing.count()) / clients);
  const auto pauses = kJitter * pause * std::max(clients - 1, 0.0);
  return drain.grace + nanoseconds(std::llround(pauses));
}

double max_disconnect_rate(const plan::Policy::Drain& drain, double clients) {
  constexpr double kMinRate = 20;
  const std::chrono::duration<double> pacing = drain.duration - drain.grace;
  return std::max(kMinRate, clients / (kJitter * std::max(pacing.count(), 1.0)));
}

DrainMethod choose_drain_method(std::int64_t total_clients, bool has_costly_authentication) {
  if (!has_many_clients(total_clients)) return DrainMethod::batches;
  return has_costly_authentication ? DrainMethod::rate : DrainMethod::lame_duck_mode;
}

base::nanoseconds batched_drain_time(const plan::Policy::Drain& drain, double clients) {
  if (clients < 0.5) return nanoseconds(0);
  auto total = std::min(drain.grace, kUnusedGrace) + kRequestsPerClient * std::lround(clients) +
               kFinalCheckAndExit;
  for (auto left = std::lround(clients), batch = 1L; left > 0; left -= batch, batch *= 2)
    total += std::min(kPerClient * std::min(batch, left), kMaxPerBatch) + kBatchCheck;
  return std::min(total, drain.duration);
}

bool can_disconnect_clients(const std::string& version) {
  return rules::kKickRequest.is_in(version);
}

bool can_drain_in_batches(const plan::Policy::Drain& drain,
                          bool has_access,
                          const std::string& version) {
  return has_access && drain.adaptive && can_disconnect_clients(version);
}

base::nanoseconds drain_time(const plan::Policy::Drain& drain, DrainMethod method, double clients) {
  if (method == DrainMethod::lame_duck_mode) return drain_time(drain, clients);
  if (method == DrainMethod::batches || clients <= kMaxIndividualMoves)
    return batched_drain_time(drain, clients);
  return kRampUp +
         base::milliseconds(std::lround(1000 * clients / max_disconnect_rate(drain, clients)));
}

double client_limit(const Step& step, double mean) {
  constexpr double kDefault = 1.2;
  constexpr double kRoundingError = 1e-9;
  const auto argument = step.args.find("max_over_mean");
  const auto number = base::parse_float(argument == step.args.end() ? "" : argument->second);
  return std::ceil(mean * (number && *number >= 1 ? *number : kDefault) - kRoundingError);
}

double rebalance_target(const Step& step, double mean) {
  return std::max(std::ceil(mean), std::floor((mean + client_limit(step, mean)) / 2));
}

base::nanoseconds copy_time(const plan::Replication& replication) {
  return std::chrono::seconds(1 + (replication.disk + replication.memory) / kCopiedBytesPerSecond);
}

double clients_of_probe(const plan::Plan& plan) {
  return plan.probe ? 3 : 0;
}

base::nanoseconds time_to_reopen_store(const plan::NodeView& node) {
  const auto groups = static_cast<std::int64_t>(node.groups);
  const auto consumers = groups - static_cast<std::int64_t>(node.streams);
  return shutdown_time(rules::kSlowShutdown.is_in(node.version) ? consumers : 0) +
         kRecoveryPerGroup * groups + transfer_time(node.stored, kLoadedBytesPerSecond);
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
  Simulation simulation(plan, view);
  for (const auto& step : steps.list)
    simulation.apply(step);
  return simulation.result();
}

}  // namespace playbook
