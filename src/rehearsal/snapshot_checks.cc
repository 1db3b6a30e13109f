// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/snapshot_checks.h"

#include "checks/check_table.h"
#include "checks/version_facts.h"
#include "cluster/replication.h"
#include "cluster/snapshot_summary.h"
#include "config/access.h"
#include "findings/not_checked.h"
#include "playbook/outage.h"
#include "playbook/preview.h"

#include <algorithm>

#include <fmt/format.h>

namespace rehearsal {

namespace {

const findings::Kind kNotInSnapshot(
    {.id = "not-in-snapshot",
     .severity = findings::Severity::error,
     .why = "A rehearsal needs the version and config of every node.",
     .explanation = "A node in the plan is missing from the snapshot. The snapshot was probably "
                    "taken with a different plan, or before the node was added."});

const findings::Kind kSnapshotWithoutClients(
    {.id = "snapshot-without-clients",
     .severity = findings::Severity::risk,
     .why = "The new config could lock out an application, and the rehearsal would still pass.",
     .explanation = "An older natsctl took the snapshot, and did not record the connected users or "
                    "their subscriptions. The new config changes authentication, accounts or "
                    "permissions, which natsctl can only check against those."});

bool changes_access(const NodeSnapshot& node) {
  return node.next_config &&
         config::access_text(*node.next_config) != config::access_text(node.config);
}

}  // namespace

findings::Findings check_snapshot(const plan::Plan& plan,
                                  const ClusterSnapshot& snapshot,
                                  const playbook::Playbook& playbook) {
  findings::Findings found;
  std::vector<const plan::Node*> nodes;
  config::ServerConfigs configs;
  std::map<std::string, base::Result<platform::Facts>> hosts;
  for (const auto& node : plan.nodes) {
    nodes.push_back(&node);
    if (const auto* recorded = snapshot.find(node.name)) {
      configs.emplace(node.name, recorded->next_config.value_or(recorded->config));
      platform::Facts host;
      host.free_bytes = recorded->free_bytes;
      if (!recorded->os.empty()) hosts.emplace(node.name, std::move(host));
    } else {
      found.push_back(kNotInSnapshot.at(node.name,
                                        "This node is missing from the snapshot.",
                                        "Take a new snapshot with this plan."));
    }
  }
  if (!found.empty()) return found;

  const auto now = monitoring_of(snapshot);
  auto view = cluster::observe(plan, now);
  cluster::allow_short_outages(view, find_short_outages(plan, snapshot, playbook), plan, now);
  const auto preview = playbook::make_preview(plan, playbook, view);
  platform::Executors none;
  found = checks::run_checks({.phase = checks::CheckPhase::before_run,
                              .plan = plan,
                              .steps = preview.steps,
                              .release_change = playbook.release,
                              .nodes = nodes,
                              .now = now,
                              .before = {},
                              .configs = configs,
                              .hosts = hosts,
                              .executors = none,
                              .poller = nullptr});

  found.push_back(findings::kNotChecked.at(
      "",
      fmt::format("Only the snapshot taken at {} was checked.", base::format_time(snapshot.taken)),
      "Run natsctl check before the upgrade."));
  return found;
}

findings::Findings check_recorded_clients(const plan::Plan& plan, const ClusterSnapshot& snapshot) {
  if (!snapshot.are_clients_known && std::ranges::any_of(snapshot.nodes, changes_access)) {
    return {kSnapshotWithoutClients.at(
        {},
        "The snapshot does not list the connected users, so the config cannot be checked for them.",
        "Take the snapshot again with natsctl discover --snapshot.")};
  }

  std::vector<checks::ProposedConfig> configs;
  for (const auto& node : snapshot.nodes) {
    if (!node.next_config) continue;
    const auto clients = snapshot.clients.find(plan.cluster_of(node.name));
    if (clients != snapshot.clients.end())
      configs.push_back({node.name, node.config, *node.next_config, clients->second});
  }
  auto found = checks::check_proposed_users(configs);
  findings::append(found, checks::check_proposed_permissions(configs, snapshot.active_streams));
  return found;
}

plan::ShortOutages find_short_outages(const plan::Plan& plan,
                                      const ClusterSnapshot& snapshot,
                                      const playbook::Playbook& playbook) {
  const auto view = cluster::observe(plan, monitoring_of(snapshot));
  return playbook::find_short_outages(
      plan, playbook::make_preview(plan, playbook, view).steps, view);
}

commands::ReleasePath path_of_snapshot(const plan::Plan& plan,
                                       const ClusterSnapshot& snapshot,
                                       const playbook::Playbook& playbook) {
  if (playbook.release != playbook::ReleaseChange::any) return {.releases = {plan.release}};
  config::ServerConfigs configs;
  for (const auto& node : plan.nodes) {
    if (const auto* recorded = snapshot.find(node.name))
      configs.emplace(node.name, recorded->next_config.value_or(recorded->config));
  }
  // Skip the per-release checks, since the sandbox obtains its own binaries.
  return commands::choose_path(plan,
                               checks::version_facts(plan, monitoring_of(snapshot), configs),
                               [](const plan::Release&) { return findings::Findings(); });
}

}  // namespace rehearsal
