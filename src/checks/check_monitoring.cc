// SPDX-License-Identifier: Apache-2.0
#include "base/text.h"
#include "checks/preflight.h"
#include "cluster/snapshot_summary.h"
#include "playbook/temp_node_choice.h"

#include <fmt/core.h>

namespace checks {

namespace {

// "a, b, c": the nodes with, or without, a monitoring port.
std::string node_names(const plan::Plan& plan, bool with_port) {
  std::vector<std::string> names;
  for (const auto& node : plan.nodes) {
    if (static_cast<bool>(node.monitor) == with_port) names.push_back(node.name);
  }
  return base::join(names, ", ");
}

template <class Predicate>
bool any_node(const plan::ClusterView& view, const Predicate& predicate) {
  return std::any_of(view.nodes.begin(), view.nodes.end(), [&](const auto& node) {
    return predicate(node.second);
  });
}

// For a plan without `system_auth`: whether the temporary node will give access to the system
// account, or what an upgrade does not do without it.
Finding finding_of_access(const plan::Plan& plan, const plan::ClusterView& view) {
  if (playbook::only_gives_access(plan, view)) {
    return {plan.temp_node->node.name,
            "gives natsctl access to the system account, if the playbook adds it",
            {},
            Severity::note};
  }
  const std::string leaders =
      any_node(view, [](const auto& node) { return node.jetstream; })
          ? "JetStream leaders are not transferred before a server stops, and "
          : "";
  const bool operator_mode = any_node(view, [](const auto& node) { return node.operator_mode; });
  return {
      "",
      "without access to the system account " + leaders +
          "clients are disconnected by the servers' lame duck mode and not rebalanced at the end",
      operator_mode
          ? "add `system_auth: { creds: FILE }` to the plan: in operator mode (JWT), a temporary "
            "node cannot give access"
          : "add `system_auth` to the plan, as { user: NAME, password_file: FILE }, or let a "
            "temporary node give access in a cluster of three or more: temp_node: { use: auto }",
      Severity::note};
}

}  // namespace

std::vector<Finding> check_monitoring(const plan::Plan& plan, cluster::Poller& poller) {
  auto findings = check_logins(plan, poller.latest());
  const bool has_failed_login = !findings.empty();
  if (const auto names = node_names(plan, true); !names.empty())
    findings.push_back({names, "monitored over HTTP", {}, Severity::note});
  if (const auto names = node_names(plan, false); !names.empty())
    findings.push_back({names, "monitored through the system account", {}, Severity::note});
  auto* system = poller.system();
  if (!system) {
    findings.push_back(finding_of_access(plan, cluster::observe(plan, poller.latest())));
    return findings;
  }
  if (has_failed_login) return findings;
  const auto access = system->verify();
  if (access) return findings;
  const bool needed = std::any_of(
      plan.nodes.begin(), plan.nodes.end(), [](const plan::Node& node) { return !node.monitor; });
  findings.push_back({"", access.error().what, {}, needed ? Severity::error : Severity::warning});
  return findings;
}

}  // namespace checks
