// SPDX-License-Identifier: Apache-2.0
#include "cluster/diagnosis.h"

#include "base/first_few.h"
#include "base/text.h"
#include "cluster/affected_groups.h"
#include "cluster/healthz_assets.h"
#include "cluster/offline_peers.h"
#include "cluster/orphaned_consumers.h"
#include "cluster/restart_risks.h"
#include "cluster/snapshot_summary.h"
#include "cluster/store_recovery.h"
#include "findings/acceptances.h"

#include <algorithm>
#include <array>

#include <fmt/core.h>

namespace cluster {

namespace {

constexpr auto kHealthNames = std::to_array<std::string_view>({"down",
                                                               "not responding",
                                                               "unobserved",
                                                               "recovering",
                                                               "not ready",
                                                               "JetStream off",
                                                               "isolated",
                                                               "storage full",
                                                               "cert expired",
                                                               "catching up",
                                                               "unhealthy",
                                                               "removed",
                                                               "connecting",
                                                               "no route",
                                                               "no gateway",
                                                               "electing",
                                                               "no meta quorum",
                                                               "split meta group",
                                                               "account full",
                                                               "consumer ahead",
                                                               "consumer offline",
                                                               "consumer orphaned",
                                                               "healthy"});
static_assert(kHealthNames.size() == static_cast<std::size_t>(Health::healthy) + 1);

// A server that has just started has no routes. It connects within a second, or retries after one.
constexpr auto kTimeToConnect = std::chrono::seconds(3);

bool reports(const Sample& sample, std::string_view error) {
  return sample.healthz && sample.healthz->error.contains(error);
}

// Returns whether other servers show that the silence is not only between natsctl and this one. They
// cannot if it may belong to another cluster, or be behind a route without a name.
bool is_lost_by_peers(const Snapshot& now, const std::string& node) {
  if (const auto follower = find_follower(now, node)) return follower->is_silent();
  std::set<std::string> unnamed;
  bool has_witness = false;
  for (const auto& [name, other] : now.nodes) {
    if (!other.routez || !is_clustered(other)) continue;
    if (has_gateways(other)) return false;
    has_witness = true;
    for (const auto& route : other.routez->peers) {
      if (route.remote_name == node) return false;
      if (route.remote_name.value_or(route.remote_id) == route.remote_id)
        unnamed.insert(route.remote_id);
    }
  }
  for (const auto& [name, other] : now.nodes) {
    if (other.varz) unnamed.erase(other.varz->server_id);
  }
  return has_witness && unnamed.empty();
}

Diagnosis diagnose_silence(const std::string& node,
                           const Snapshot& now,
                           const Inspection& inspection) {
  const auto* sample = now.find(node);
  const auto error = sample != nullptr && !sample->error.empty() ? ": " + sample->error : "";
  const auto contact = sample != nullptr ? sample->contact : Contact::no_access;
  if (inspection.is_running.value_or(contact != Contact::port_closed)) {
    if (contact == Contact::no_access && !is_lost_by_peers(now, node))
      return {node,
              Health::unobserved,
              node + " cannot be observed" + error,
              "Restore natsctl's access. This is no sign of a server fault."};
    return {node,
            Health::not_responding,
            node + " is not responding" + error,
            inspection.is_running
                ? "Its process is running. Check its host, its log and its monitoring port."
                : "It may still be running. Check its host, its log and its monitoring address."};
  }
  const auto& exit = inspection.last_exit;
  auto remedy =
      "Start " + node + (exit ? "." : ". If it is running, check its addresses and network.");
  if (inspection.is_pod)
    remedy = "Look for the cause in its log and its Events. Kubernetes keeps trying to start it.";
  if (inspection.is_pod && exit && exit->cause == platform::ExitCause::unknown)
    remedy = "Kubernetes stops a server that fails a liveness or startup probe. " + remedy;
  std::vector<std::string> peers;
  for (const auto& [name, other] : now.nodes)
    peers.push_back(name);
  if (is_missing_from_meta_group(now, node, peers))
    remedy =
        "It is not in the JetStream meta group. If it was removed or replaced, remove it from "
        "the plan. Otherwise, " +
        std::string(inspection.is_pod ? "check its log." : "start it.");
  return {
      node, Health::down, node + " is down" + (exit ? ": it " + describe(*exit) : error), remedy};
}

// Returns whether two other servers of the cluster have a route to each other.
bool do_peers_reach_each_other(const Sample& sample, const Snapshot& now) {
  std::set<std::string> peers;
  std::set<std::string> reached;
  for (const auto& [node, other] : now.nodes) {
    if (node == sample.node || !other.varz || other.varz->cluster.name != sample.varz->cluster.name)
      continue;
    peers.insert(other.varz->server_id);
    reached.merge(route_peers(other));
  }
  return std::ranges::any_of(peers, [&](const auto& id) { return reached.contains(id); });
}

// After a network failure, routes stay open until their pings time out, which takes minutes. Raft
// notices within seconds.
bool is_isolated(const Sample& sample, const Snapshot& now) {
  if (!is_clustered(sample) || !sample.routez) return false;
  if (sample.routez->peers.empty()) return do_peers_reach_each_other(sample, now);
  if (cause_of(*sample.healthz) != HealthzCause::no_meta_leader) return false;
  const auto follower = find_follower(now, sample.varz->server_name);
  return follower && follower->peer.active >= std::chrono::seconds(10) &&
         sample.varz->now - sample.varz->start > follower->peer.active;
}

// A server rejects new messages once its usage exceeds the limit.
// Source: nats-server server/jetstream.go, limitsExceeded.
std::optional<Diagnosis> diagnose_storage(const Sample& sample) {
  if (!sample.jetstream) return std::nullopt;
  const auto& jsz = sample.jetstream->jsz;
  const auto exceeds = [](std::uint64_t used, std::uint64_t limit) {
    return limit > 0 && used > limit;
  };
  const bool is_file = exceeds(jsz.storage, jsz.config.max_storage);
  if (!is_file && !exceeds(jsz.memory, jsz.config.max_memory)) return std::nullopt;
  return Diagnosis{
      sample.node,
      Health::storage_full,
      fmt::format("{} has reached its JetStream {} limit of {}",
                  sample.node,
                  is_file ? "storage" : "memory",
                  base::format_bytes(is_file ? jsz.config.max_storage : jsz.config.max_memory)),
      fmt::format("Raise {} in its config and reload it, or lower the limits of its streams.",
                  is_file ? "max_file_store" : "max_memory_store"),
      reload_command()};
}

// A server that was left out when the group formed looks the same as a removed one. The meta leader
// ignores a removed server for five minutes.
// Source: nats-server server/raft.go, peerRemoveTimeout.
Diagnosis diagnose_removal(const std::string& node) {
  return {node,
          Health::removed,
          node + " was removed from the JetStream meta group, or has never joined it",
          "Shut it down if that was intended. Otherwise, restart it five minutes or more after any "
          "removal, so that it joins."};
}

// A server that was down when it was removed starts with JetStream, and passes /healthz. Only the
// leader that it follows shows that it is no peer. Source: /jsz of 2.15.1.
bool is_outside_meta_group(const Sample& sample, const Snapshot& now) {
  constexpr auto kTimeToJoin = std::chrono::seconds(10);
  if (!sample.jetstream || !sample.jetstream->jsz.meta_cluster || led_meta_group(sample) != nullptr)
    return false;
  const auto* leader = now.find(sample.jetstream->jsz.meta_cluster->leader);
  const auto* meta = leader != nullptr ? led_meta_group(*leader) : nullptr;
  if (meta == nullptr) return false;
  const auto started = sample.taken - (sample.varz->now - sample.varz->start);
  return leader->jetstream->requested - started >= kTimeToJoin &&
         std::ranges::none_of(meta->replicas, [&](const auto& peer) {
           return is_peer(peer, sample.varz->server_name);
         });
}

// A server shuts down JetStream after a write error, and when it is removed from the meta group.
// Source: nats-server server/jetstream.go, handleOutOfSpace; server/jetstream_cluster.go,
// processRemovePeer.
Diagnosis diagnose_disabled_jetstream(const Sample& sample, const Snapshot& now) {
  const auto& node = sample.node;
  if (is_clustered(sample) && has_meta_leader(now, domain_of(sample)) &&
      !find_follower(now, sample.varz->server_name))
    return diagnose_removal(node);
  return {node,
          Health::jetstream_disabled,
          node + " has disabled JetStream, usually because its disk was full",
          "Check its log, free up disk space, and restart it.",
          RemedyCommand{"To restart " + node + " once fixed", {"restart", "--only", node}}};
}

// A reload that disables JetStream for an account stops its streams. Enabling it again restores them
// without their Raft groups. Source: /healthz of 2.15.1 after both reloads.
bool has_reload_stopped_streams(const Sample& sample) {
  return sample.varz->config_load_time - sample.varz->start > std::chrono::seconds(1) &&
         (reports(sample, "stream not found") || reports(sample, "stream node missing"));
}

// The streams have no leader until most servers have restarted, which the gates must tolerate (I39).
RemedyCommand restart_despite_stopped_streams(const Snapshot& now) {
  constexpr std::size_t kMaxNamedStreams = 10;
  std::set<std::string> risks;
  for (const auto& [node, sample] : now.nodes) {
    if (!sample.varz || !has_reload_stopped_streams(sample)) continue;
    for (const auto& asset : find_unhealthy_assets(*sample.healthz))
      risks.insert(findings::entry_for(kStreamUnhealthy.at(asset, {})));
  }
  RemedyCommand command{"To restart the servers once fixed", {"restart"}};
  if (risks.empty()) return command;
  command.arguments.emplace_back("--accept");
  command.arguments.push_back(
      findings::value_that_accepts({risks.begin(), risks.end()}, kMaxNamedStreams));
  return command;
}

Diagnosis diagnose_responding(const Sample& sample,
                              const Snapshot& now,
                              const Inspection& inspection) {
  const auto& node = sample.node;
  if (is_recovering_store(sample))
    return {node,
            Health::recovering,
            describe_store_recovery(sample, now),
            "Wait for it. A restart would begin the recovery again."};
  if (inspection.last_exit)
    return {node,
            Health::unhealthy,
            node + " has just been stopped and started again inside its Pod",
            "Kubernetes does that when a liveness or startup probe fails, and will do it again. "
            "Look for the cause in the Pod's Events."};
  const auto& health = *sample.healthz;
  const bool is_cut_off = is_isolated(sample, now);
  if (cause_of(health) == HealthzCause::not_ready ||
      (is_cut_off && sample.varz->now - sample.varz->start < kTimeToConnect))
    return {node, Health::not_ready, node + " is starting, or in lame duck mode", "Wait for it."};
  if (cause_of(health) == HealthzCause::jetstream_disabled)
    return diagnose_disabled_jetstream(sample, now);
  if (is_cut_off)
    return {node,
            Health::isolated,
            node + " cannot reach any other server, although those reach each other",
            "Check its network, and its route credentials and certificates."};
  if (auto full = diagnose_storage(sample)) return *std::move(full);
  if (const auto& expiry = inspection.invalid_certificate)
    return {node,
            Health::certificate_expired,
            fmt::format(
                "{} serves a certificate that is not valid now (valid until {})", node, *expiry),
            "Renew the certificate, and reload the server.",
            reload_command()};

  if (is_outside_meta_group(sample, now)) return diagnose_removal(node);
  if (health.ok()) return {node};
  if (has_reload_stopped_streams(sample))
    return {node,
            Health::unhealthy,
            node + " is not running one of its streams: " + health.error,
            "If this persists, make sure that the config enables JetStream for the account, and "
            "restart the servers.",
            restart_despite_stopped_streams(now)};
  if (is_catching_up(health) && find_orphaned_consumers(now, sample).empty())
    return {node,
            Health::catching_up,
            node + " is catching up: " + health.error,
            "Wait for it. If this persists, check its log."};
  return {node, Health::unhealthy, node + " fails /healthz: " + health.error, "Check its log."};
}

}  // namespace

std::string name_of(Health health) {
  return std::string(kHealthNames.at(static_cast<std::size_t>(health)));
}

std::optional<Health> parse_health(const std::string& name) {
  const auto* at = std::ranges::find(kHealthNames, name);
  if (at == kHealthNames.end()) return std::nullopt;
  return static_cast<Health>(at - kHealthNames.begin());
}

// A replica is also "not current" if its group has no leader, which may be due to a peer.
bool Diagnosis::is_at_fault() const {
  return health < Health::catching_up && health != Health::unobserved;
}

bool Diagnosis::is_about_links() const {
  return health >= Health::connecting && health <= Health::split_meta_group;
}

bool Diagnosis::is_out_of_service() const {
  return health == Health::down || health == Health::recovering ||
         health == Health::jetstream_disabled || health == Health::isolated;
}

bool Diagnosis::is_unavailable() const {
  return is_out_of_service() || health == Health::not_ready || is_unknown();
}

bool Diagnosis::is_transient() const {
  return health == Health::recovering || health == Health::not_ready ||
         health == Health::catching_up || health == Health::connecting ||
         health == Health::electing;
}

Diagnosis diagnose(const Snapshot& now, const std::string& node, const Inspection& inspection) {
  const auto* sample = now.find(node);
  if (sample == nullptr || !sample->varz) return diagnose_silence(node, now, inspection);
  if (!sample->healthz) return diagnose_silence(node, now, {.is_running = true});
  return diagnose_responding(*sample, now, inspection);
}

Diagnosis diagnose(const Snapshot& now, const std::string& node, const Inspections& inspections) {
  const auto at = inspections.find(node);
  return diagnose(now, node, at == inspections.end() ? Inspection() : at->second);
}

std::vector<Diagnosis> find_faults(const Snapshot& now,
                                   const std::vector<std::string>& nodes,
                                   const Inspections& inspections) {
  std::vector<Diagnosis> faults;
  for (const auto& node : nodes) {
    auto diagnosis = diagnose(now, node, inspections);
    if (diagnosis.is_at_fault() || diagnosis.is_unknown()) faults.push_back(std::move(diagnosis));
  }
  return faults;
}

std::vector<Diagnosis> merge_unobserved(std::vector<Diagnosis> diagnoses) {
  const auto first = std::ranges::find(diagnoses, Health::unobserved, &Diagnosis::health);
  if (first == diagnoses.end()) return diagnoses;
  const auto obstacle = first->cause.substr(first->node.size());
  std::vector names = {first->node};
  const auto is_merged = [&](const Diagnosis& other) {
    if (other.cause == other.node + obstacle) names.push_back(other.node);
    return names.back() == other.node;
  };
  diagnoses.erase(std::remove_if(first + 1, diagnoses.end(), is_merged), diagnoses.end());
  first->cause = base::first_few(names, 3) + obstacle;
  return diagnoses;
}

std::vector<RemedyCommand> commands_of(const std::vector<Diagnosis>& diagnoses) {
  std::vector<RemedyCommand> commands;
  for (const auto& diagnosis : diagnoses) {
    if (diagnosis.command && !std::ranges::contains(commands, *diagnosis.command))
      commands.push_back(*diagnosis.command);
  }
  return commands;
}

RemedyCommand reload_command() {
  return {"To reload once fixed", {"reload"}};
}

bool is_leaderless(const RaftGroupView& group) {
  return std::ranges::all_of(group.replicas,
                             [](const auto& replica) { return replica.reported_leader().empty(); });
}

bool is_offline(const Snapshot& now, const Diagnosis& diagnosis) {
  if (diagnosis.health != Health::not_responding) return diagnosis.is_out_of_service();
  const auto follower = find_follower(now, diagnosis.node);
  return follower && follower->is_silent();
}

std::vector<std::string> find_symptoms(const Snapshot& now,
                                       const Diagnosis& fault,
                                       const Baseline& before) {
  constexpr std::size_t kMaxNames = 2;
  if (!is_offline(now, fault)) return {};

  auto others = now;
  others.nodes.erase(fault.node);
  std::vector<std::string> leaderless;
  std::vector<std::string> degraded;
  const auto groups = shared_raft_groups(others);
  for (const auto& [key, group] : *groups) {
    if (!group.consumer.empty() || !is_peer_of(group, fault.node)) continue;
    (is_leaderless(group) ? leaderless : degraded).push_back(group.path());
  }

  // No other server reports a stream whose only replica is on this one.
  std::set<std::string> offline;
  for (const auto& [node, baseline] : before) {
    if (!baseline.jetstream) continue;
    for (const auto& [key, stream] : baseline.jetstream->streams) {
      if (stream.leader == fault.node && stream.storage != Storage::replicated &&
          !groups->contains(key))
        offline.insert(path_of(key));
    }
  }

  std::vector<std::string> symptoms;
  if (!offline.empty())
    symptoms.push_back("Streams that are offline: " +
                       base::first_few({offline.begin(), offline.end()}, kMaxNames));
  if (!leaderless.empty())
    symptoms.push_back("Streams without a leader: " + base::first_few(leaderless, kMaxNames));
  if (!degraded.empty())
    symptoms.push_back("Streams with a replica offline: " + base::first_few(degraded, kMaxNames));
  return symptoms;
}

std::string describe(const Diagnosis& diagnosis, const std::vector<std::string>& symptoms) {
  auto text = diagnosis.cause + ". " + diagnosis.remedy;
  for (const auto& symptom : symptoms)
    text += "\n  " + symptom;
  return text;
}

HealthzCause cause_of(const nats::Healthz& health) {
  const auto says = [&](std::string_view text) { return health.error.contains(text); };
  if (says("ready for connections")) return HealthzCause::not_ready;
  if (says("JetStream not enabled")) return HealthzCause::jetstream_disabled;
  if (says("is not current")) return HealthzCause::not_current;
  if (says("is still recovering")) return HealthzCause::still_recovering;
  if (says("meta leader")) return HealthzCause::no_meta_leader;
  return health.ok() ? HealthzCause::none : HealthzCause::other;
}

bool is_catching_up(const nats::Healthz& health) {
  const auto cause = cause_of(health);
  return cause == HealthzCause::not_current || cause == HealthzCause::still_recovering;
}

}  // namespace cluster
