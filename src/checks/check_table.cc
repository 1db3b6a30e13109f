// SPDX-License-Identifier: Apache-2.0
#include "checks/check_table.h"

#include "base/workers.h"
#include "checks/cluster_checks.h"
#include "checks/config_checks.h"
#include "checks/host_checks.h"
#include "checks/jetstream_checks.h"
#include "checks/later_changes.h"
#include "checks/version_checks.h"
#include "cluster/offline_peers.h"
#include "gates/unhealthy_assets.h"
#include "platform/audit.h"
#include "platform/for_each_node_parallel.h"
#include "playbook/replacement.h"
#include "release/complete_releases.h"

#include <algorithm>
#include <mutex>
#include <set>

namespace checks {

namespace {

bool can_run(const Check& check, const Input& input) {
  switch (check.needs) {
    case Needs::snapshot:
      return true;
    case Needs::servers:
      return input.poller != nullptr;
    case Needs::files:
      return input.poller != nullptr || input.is_proposal;
    case Needs::live_cluster:
      return input.poller != nullptr && !input.is_proposal;
  }
  return false;
}

}  // namespace

// NOLINTNEXTLINE(readability-function-size): one row per check
const std::vector<Check>& check_table() {
  using enum CheckPhase;
  using enum Needs;
  static const std::vector<Check> table = {
      // The cluster
      {check_cluster, snapshot, {before_run, before_reload, before_repair, before_replacement}},
      {check_recovery_restart, snapshot, {before_recovery_restart}},
      {check_members, servers, {before_run, before_reload, before_repair, before_replacement}},
      {check_credentials, servers, {before_run, before_reload, before_repair, before_replacement}},
      {check_monitoring, servers, {before_run}},
      {check_interest, servers, {before_run, before_reload}},
      {check_clients, servers, {before_run}},
      {check_auth_callouts, servers, {before_run}},

      // JetStream
      {check_jetstream, snapshot, {before_run, before_reload, before_repair, before_replacement}},
      {check_assignments, servers, {before_run}},
      {check_damage, snapshot, {before_run, before_reload}},
      {check_repair, servers, {before_repair}},
      {check_replacement, live_cluster, {before_replacement}},
      {check_streams, snapshot, {before_run, before_rollback}},
      {check_store, files, {before_run, before_rollback, before_recovery_restart}},
      {check_shared_stores,
       live_cluster,
       {before_run, before_replacement, before_rollback, before_recovery_restart}},
      {check_dead_letters,
       snapshot,
       {before_run, before_node, before_rollback, before_recovery_restart}},
      {check_consumers_ahead, snapshot, {before_run, before_node, before_recovery_restart}},
      {check_backup, snapshot, {before_run}},
      {check_content_verification, snapshot, {before_run}},
      {check_leaders, servers, {before_run}},

      // Version compatibility
      {check_release_change, snapshot, {before_run, before_reload}},
      {check_pending_release, live_cluster, {before_run, before_node, before_recovery_restart}},
      {check_versions, snapshot, {before_run, before_rollback}},
      {check_feature_flags, live_cluster, {before_run, before_reload, before_path}},
      {check_invalid_requests, live_cluster, {before_run, before_path}},

      // Configs
      {check_configs,
       snapshot,
       {before_run,
        before_reload,
        before_repair,
        before_replacement,
        before_node,
        before_rollback,
        before_recovery_restart}},
      {check_users, snapshot, {before_run, before_reload}},
      {check_release_accepts_configs,
       live_cluster,
       {before_run,
        before_reload,
        before_path,
        before_node,
        before_rollback,
        before_recovery_restart}},
      {check_edited_configs,
       files,
       {before_run, before_node, before_rollback, before_recovery_restart}},
      {check_config_changes,
       files,
       {before_run, before_reload, before_node, before_rollback, before_recovery_restart}},
      {check_permissions,
       files,
       {before_run, before_reload, before_node, before_rollback, before_recovery_restart}},
      {check_jetstream_toggle, files, {before_run, before_reload}},
      {check_certificates,
       files,
       {before_run, before_reload, before_node, before_rollback, before_recovery_restart}},
      {check_expiry,
       files,
       {before_run, before_reload, before_node, before_rollback, before_recovery_restart}},
      {check_route_credentials,
       files,
       {before_run, before_reload, before_node, before_rollback, before_recovery_restart}},
      {check_stored_streams,
       files,
       {before_run, before_reload, before_node, before_rollback, before_recovery_restart}},
      {check_new_files, live_cluster, {before_run, before_reload}},
      {check_restored_files, live_cluster, {before_node}},
      {check_directories, live_cluster, {before_run, before_reload}},
      {check_resources, files, {before_run, before_reload, before_recovery_restart}},

      // Hosts
      {check_host_access,
       live_cluster,
       {before_run,
        before_reload,
        before_repair,
        before_replacement,
        before_node,
        before_rollback,
        before_recovery_restart}},
      {check_executors,
       live_cluster,
       {before_run, before_reload, before_replacement, before_recovery_restart}},
      {check_orchestrators,
       live_cluster,
       {before_run, before_reload, before_replacement, before_rollback, before_recovery_restart}},
      {check_processes, live_cluster, {before_run}},
      {check_maintenance, live_cluster, {before_run}},
      {check_commands, live_cluster, {before_run, before_reload, before_recovery_restart}},
      {check_disk_space, snapshot, {before_run}},
      {check_platforms, live_cluster, {before_run}},
      {check_drain_time, live_cluster, {before_run}},
      {check_new_addresses, live_cluster, {before_run}},
      {check_binary, live_cluster, {before_run, before_path}},
      {check_staging, live_cluster, {before_run, before_path}},
      {check_temp_node,
       live_cluster,
       {before_run, before_reload, before_repair, before_replacement}},
  };
  return table;
}

findings::Findings run_checks(const Input& input) {
  const auto& table = check_table();
  std::vector<findings::Findings> by_row(table.size());
  {
    // Query the servers and the hosts concurrently, since both may have high latency.
    const base::Workers lanes(2, 2, [&](std::size_t lane) {
      for (std::size_t row = 0; row < table.size(); ++row) {
        const auto& check = table[row];
        if (can_run(check, input) && check.phases.contains(input.phase) &&
            (check.needs == Needs::servers) == (lane == 0))
          by_row[row] = check.run(input);
      }
    });
  }

  findings::Findings found;
  std::set<std::string> lines;  // deduplicates `found`
  for (auto& some : by_row) {
    for (auto& finding : some) {
      if (input.phase == CheckPhase::before_reload && gates::is_about_stream_health(finding))
        finding.severity = findings::Severity::note;  // no server stops (I39)
      if (lines.insert(findings::to_line(finding)).second) found.push_back(std::move(finding));
    }
  }

  // Missing permissions, a failed tunnel or a broken meta group make other checks fail too, and an
  // orchestrator makes their remedies pointless. Report only the root cause.
  const auto is_cause = [](const findings::Finding& finding) {
    return finding.id == platform::kKubernetesPermissions.id || finding.id == kTunnelFailed.id ||
           finding.id == kMetaGroupBroken.id || finding.id == platform::kManagedContainer.id;
  };
  if (std::ranges::any_of(found, is_cause)) {
    std::erase_if(found, [&](const findings::Finding& finding) {
      return finding.severity != findings::Severity::note && !is_cause(finding);
    });
  }
  return found;
}

namespace {

using Hosts = std::map<std::string, base::Result<platform::Facts>>;

Hosts inspect_hosts(const std::vector<const plan::Node*>& nodes, platform::Executors& executors) {
  Hosts hosts;
  std::mutex mutex;
  platform::for_each_node_parallel(nodes, [&](const plan::Node& node) {
    auto facts = executors.at(node.name)->facts();
    const std::lock_guard guard(mutex);
    hosts.emplace(node.name, std::move(facts));
  });
  return hosts;
}

// What run_checks() needs beyond the data that it collects from the cluster.
struct CheckRequest {
  CheckPhase phase;
  const plan::Plan& plan;
  const playbook::Steps& steps;
  std::vector<const plan::Node*> nodes;
  const cluster::Snapshot& now;
  const cluster::Baseline& before;
};

// A rollback restores no file of a server that it skips.
config::ServerConfigs read_next_configs(const CheckRequest& request) {
  const auto source = playbook::file_source_of(request.steps);
  auto configs = config::read_server_configs(request.nodes, source);
  if (source.restores.empty()) return configs;
  const auto& steps = request.steps.list;
  const auto backup = std::ranges::find(steps, "keep-config", &playbook::Step::action);
  auto skipped = request.nodes;
  std::erase_if(skipped, [&](const plan::Node* node) {
    return backup != steps.end() &&
           std::ranges::contains(playbook::nodes_of_step(*backup), node->name);
  });
  for (auto& [name, config] : config::read_server_configs(skipped))
    configs.insert_or_assign(name, std::move(config));
  return configs;
}

findings::Findings check_live_cluster(const CheckRequest& request, const LiveCluster& live) {
  const auto configs = read_next_configs(request);
  const auto hosts = inspect_hosts(request.nodes, live.executors);
  return run_checks({.phase = request.phase,
                     .plan = request.plan,
                     .steps = request.steps,
                     .release_change = playbook::release_change_of(request.steps),
                     .nodes = request.nodes,
                     .now = request.now,
                     .before = request.before,
                     .configs = configs,
                     .hosts = hosts,
                     .executors = live.executors,
                     .poller = &live.poller});
}

std::vector<const plan::Node*> all_members(const plan::Plan& plan) {
  std::vector<const plan::Node*> members;
  for (const auto& node : plan.nodes)
    members.push_back(&node);
  return members;
}

}  // namespace

findings::Findings check_before_run(const plan::Plan& plan,
                                    const playbook::Steps& steps,
                                    const cluster::Snapshot& now,
                                    const LiveCluster& live) {
  const auto phase = playbook::check_phase_of(steps);
  // Skip Pods that an earlier attempt removed from the meta group. They fail their health checks
  // and have no streams.
  auto checked = plan;
  std::erase_if(checked.excluded_nodes, [&](const plan::Node& node) {
    return std::ranges::contains(playbook::replacement_of(steps).ahead, node.name) &&
           cluster::has_left_meta_group(now, node.name);
  });
  auto nodes = all_members(checked);
  // A recovery restart concerns one server. A broken Pod is replaced with its files, and a later step tests the
  // template instead.
  std::erase_if(nodes, [&](const plan::Node* node) {
    if (phase != CheckPhase::before_recovery_restart) return false;
    if (!std::ranges::contains(playbook::members_of(steps), node->name)) return true;
    const auto facts = live.executors.at(node->name)->facts();
    return facts && facts->is_outdated && !facts->is_ready;
  });
  return check_live_cluster({phase, checked, steps, nodes, now, {}}, live);
}

findings::Findings check_release_on_path(plan::Plan plan,
                                         const LiveCluster& live,
                                         const release::DownloadOptions& download) {
  const auto now = live.poller.cached();
  auto found = release::complete_releases(plan, now, live.executors, download);
  findings::append(
      found,
      check_live_cluster({CheckPhase::before_path, plan, {}, all_members(plan), now, {}}, live));
  return found;
}

// NOLINTNEXTLINE(readability-function-size): each parameter is one input of the checks
findings::Findings check_nodes(CheckPhase phase,
                               const plan::Plan& plan,
                               const playbook::Steps& steps,
                               const std::vector<std::string>& nodes,
                               const cluster::Baseline& before,
                               const LiveCluster& live) {
  std::vector<const plan::Node*> members;
  for (const auto& name : nodes)
    members.push_back(plan.find(name));
  const auto now = live.poller.fetch(cluster::Freshness::health());
  return check_live_cluster({phase, plan, steps, members, now, before}, live);
}

}  // namespace checks
