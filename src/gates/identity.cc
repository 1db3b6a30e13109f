// SPDX-License-Identifier: Apache-2.0
#include "cluster/snapshot_summary.h"
#include "gates/evaluation.h"

#include <fmt/core.h>

// Checks the identity and version of a server process. A server generates a new ID at every start,
// so a changed ID proves a restart, which a version or health status cannot. Source: nats-server
// server/server.go, NewServer.
namespace gates {

namespace {

std::vector<ConditionResult> new_server_id(const GateContext& context) {
  ConditionResults results("new-server-id");
  for (const auto* node : target_nodes(context)) {
    const auto before = context.before.find(node->name);
    if (before == context.before.end()) {
      results.unknown(node->name, "the server ID before the change is unknown", "a new server ID");
      continue;
    }

    const auto& previous_id = before->second.server_id;
    const std::string expected = "a new server ID";
    const auto now = fresh_sample(context, node->name);
    if (!now) {
      results.unknown(node->name, now.missing, expected);
    } else {
      const auto& id = now.sample->varz->server_id;
      const bool is_new = !id.empty() && id != previous_id;
      results.add(node->name, is_new, is_new ? "restarted" : "not restarted", expected);
    }
  }
  return results.take();
}

void check_version(ConditionResults& results,
                   const GateContext& context,
                   const plan::Node& node,
                   const std::string& expected) {
  const auto now = fresh_sample(context, node.name);
  if (!now) {
    results.unknown(node.name, now.missing, expected);
  } else {
    results.add(node.name,
                now.sample->varz->version == expected,
                "runs " + now.sample->varz->version,
                expected);
  }
}

std::vector<ConditionResult> on_target_version(const GateContext& context) {
  ConditionResults results("on-target-version");
  const auto& plan = context.plan;
  for (const auto* node : target_nodes(context)) {
    // A member that --only leaves out keeps its version.
    if (!plan.is_member(node->name) || plan.is_selected(node->name))
      check_version(results, context, *node, plan.release.version);
  }
  return results.take();
}

std::vector<ConditionResult> on_previous_version(const GateContext& context) {
  ConditionResults results("on-previous-version");
  for (const auto* node : target_nodes(context)) {
    const auto before = context.before.find(node->name);
    if (before == context.before.end() || before->second.version.empty()) {
      results.unknown(
          node->name, "the version before the change is unknown", "the previous version");
    } else {
      check_version(results, context, *node, before->second.version);
    }
  }
  return results.take();
}

// A server started with the wrong config may be healthy but have a different identity.
std::vector<ConditionResult> identity_matches_plan(const GateContext& context) {
  ConditionResults results("identity-matches-plan");
  const std::string expected =
      "server name, cluster name and port matching the plan, and an unchanged system account";
  for (const auto* node : target_nodes(context)) {
    const auto now = fresh_sample(context, node->name);
    if (!now) {
      results.unknown(node->name, now.missing, expected);
      continue;
    }

    const auto& varz = *now.sample->varz;
    auto difference = cluster::mismatch(context.plan, *node, varz);
    const auto before = context.before.find(node->name);
    if (difference.empty() && before != context.before.end() &&
        !before->second.system_account.empty() &&
        varz.system_account != before->second.system_account &&
        !context.plan.policy.accepts_config_change("system_account")) {
      difference = fmt::format("system account '{}', previously '{}'",
                               varz.system_account,
                               before->second.system_account);
    }
    results.add(node->name,
                difference.empty(),
                difference.empty() ? varz.server_name : difference,
                "");  // the difference names both values
  }
  return results.take();
}

}  // namespace

std::vector<Condition> identity_conditions() {
  return {
      {"new-server-id",
       "the server was restarted: its server ID differs from the previous one",
       new_server_id},
      blaming_change(
          {"on-target-version", "the server reports the plan's version", on_target_version}),
      blaming_change(
          {"on-previous-version", "the server reports its previous version", on_previous_version}),
      blaming_change(
          {"identity-matches-plan",
           "name, cluster and client port match the plan; the system account is unchanged",
           identity_matches_plan})};
}

}  // namespace gates
