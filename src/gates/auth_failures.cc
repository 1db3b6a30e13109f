// SPDX-License-Identifier: Apache-2.0
#include "gates/auth_failures.h"

#include "base/first_few.h"
#include "base/text.h"
#include "cluster/client_library.h"
#include "cluster/snapshot_summary.h"
#include "gates/evaluation.h"

#include <algorithm>

#include <fmt/core.h>

// Checks that a node does not reject applications that could log in before the change. A release may
// interpret users or credentials differently. Its server is healthy then, and its clients are
// connected to other nodes, so no other condition detects it.
namespace gates {

namespace {

constexpr std::size_t kMaxNamedClients = 3;
// One of ten clients may be rejected for reasons of its own, such as expired credentials.
constexpr int kToleratedDivisor = 10;

bool serves_leaf_node(const cluster::Sample& sample, const std::string& application) {
  return sample.leafz && std::ranges::any_of(sample.leafz->leafs, [&](const nats::LeafInfo& leaf) {
           return !leaf.name.empty() &&
                  cluster::application_name({.name = leaf.name}) == application;
         });
}

std::string describe_failures(const std::vector<std::string>& clients) {
  if (clients.empty()) return "no new authentication failures";
  return fmt::format("new authentication failures of {}: {}",
                     base::count_of(clients.size(), "client"),
                     base::first_few(clients, kMaxNamedClients));
}

void check_auth_failures(ConditionResults& results,
                         const GateContext& context,
                         const plan::Node& node) {
  const auto before = context.before.find(node.name);
  if (before == context.before.end()) {
    results.unknown(node.name, "the logins before the change are unknown", "the same logins");
    return;
  }
  const auto locked_out = find_locked_out(context.before, context.now, node.name);
  const auto expected = fmt::format("at most {}", locked_out.tolerated);
  const auto now = fresh_sample(context, node.name);
  if (!now || !now.sample->logins) {
    results.unknown(node.name,
                    now ? "no closed connections from /connz: " + now.sample->error : now.missing,
                    expected);
    return;
  }
  const auto& instances = locked_out.instances;
  results.add(
      node.name, instances.size() <= locked_out.tolerated, describe_failures(instances), expected);
}

std::vector<ConditionResult> no_new_auth_failures(const GateContext& context) {
  ConditionResults results("no-new-auth-failures");
  for (const auto* node : target_nodes(context))
    check_auth_failures(results, context, *node);
  return results.take();
}

}  // namespace

LockedOut find_locked_out(const cluster::Baseline& before,
                          const cluster::Snapshot& now,
                          const std::string& node) {
  LockedOut locked_out;
  if (const auto own = before.find(node); own != before.end())
    locked_out.tolerated =
        static_cast<std::size_t>(std::max(1, own->second.clients / kToleratedDivisor));
  const auto* sample = now.find(node);
  if (!sample || !sample->varz || !sample->logins) return locked_out;
  const auto on_other_release = [&](const auto& predicate) {
    return std::ranges::any_of(now.nodes, [&](const auto& other) {
      const auto& varz = other.second.varz;
      return varz && varz->version != sample->varz->version && predicate(other.second);
    });
  };
  const auto accepted_now = cluster::accepted_applications(*sample);
  for (const auto& rejected : sample->logins->rejected) {
    const auto& instance = rejected.first;
    const auto& application = rejected.second;
    const bool was_accepted = std::ranges::any_of(before, [&](const auto& one) {
      return one.second.accepted_applications.contains(application);
    });
    const bool was_rejected = std::ranges::any_of(
        before, [&](const auto& one) { return one.second.rejected_instances.contains(instance); });
    const auto rejects = [&](const cluster::Sample& other) {
      return other.logins && other.logins->rejected.contains(instance);
    };
    // A server that has just started rejects logins until it reaches the auth callout service.
    if (!was_accepted || was_rejected || on_other_release(rejects) ||
        accepted_now.contains(application))
      continue;
    locked_out.instances.push_back(instance);
    if (on_other_release([&](const auto& other) { return serves_leaf_node(other, application); }))
      locked_out.has_served_leaf_node = true;
  }
  return locked_out;
}

std::vector<Condition> auth_failure_conditions() {
  return {{"no-new-auth-failures",
           "the node accepts the applications that could log in before, except for at most one "
           "client or 10 %",
           no_new_auth_failures}};
}

}  // namespace gates
