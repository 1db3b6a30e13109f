// SPDX-License-Identifier: Apache-2.0
#include "checks/cluster_checks.h"
#include "cluster/snapshot_summary.h"
#include "playbook/temp_node_choice.h"

#include <algorithm>

namespace checks {

namespace {

const findings::Kind kMonitoringPath(
    {.id = "monitoring-path",
     .severity = findings::Severity::note,
     .why = "The gates depend on this connection for the whole run.",
     .explanation = "natsctl reads the state of a server from its HTTP monitoring port. If the "
                    "node has no `monitor` in the plan, it requests the same data through the "
                    "system account."});

const findings::Kind kTempNodeAccess(
    {.id = "temp-node-access",
     .severity = findings::Severity::note,
     .why = "With it, natsctl can move leaders and clients before a server stops.",
     .explanation = "The plan has no `system_auth`. The temporary node joins the cluster with "
                    "users of its own, which only natsctl knows and which end with the run."});

const findings::Kind kNoSystemAccount(
    {.id = "no-system-account",
     .severity = findings::Severity::note,
     .why = "The upgrade works, but clients notice it more.",
     .explanation = "With a user of the system account, natsctl moves the clients of a server in "
                    "small batches, transfers the JetStream meta leader first, and rebalances "
                    "the clients at the end. Without one, it leaves all that to the lame duck "
                    "mode of the server. In a cluster of three or more, a temporary node can "
                    "give this access, except in operator mode (JWT)."});

// For a plan without `system_auth`.
findings::Finding system_account_access(const plan::Plan& plan, const plan::ClusterView& view) {
  if (playbook::only_gives_access(plan, view))
    return kTempNodeAccess.at(
        plan.temp_node->node.name,
        "It gives natsctl access to the system account, if the playbook adds it.");
  const bool is_operator_mode =
      std::ranges::any_of(view.nodes, [](const auto& node) { return node.second.operator_mode; });
  return kNoSystemAccount.at(
      "",
      "Without access to the system account, natsctl cannot move clients or the meta leader.",
      is_operator_mode ? "Add `system_auth: { creds: FILE }` to the plan."
                       : "Add `system_auth: { user: NAME, password_file: FILE }` or `temp_node: { "
                         "use: auto }` to the plan.");
}

}  // namespace

findings::Findings check_monitoring(const Input& input) {
  findings::Findings found;
  for (const auto* node : input.nodes) {
    found.push_back(kMonitoringPath.at(node->name,
                                       node->monitor
                                           ? "It is monitored over HTTP."
                                           : "It is monitored through the system account."));
  }
  if (!input.poller->system())
    found.push_back(system_account_access(input.plan, cluster::observe(input.plan, input.now)));
  return found;
}

}  // namespace checks
