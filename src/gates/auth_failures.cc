// SPDX-License-Identifier: Apache-2.0
#include "base/first_few.h"
#include "base/text.h"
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

// Returns the instances that only the change of this server can have locked out.
std::vector<std::string> find_locked_out(const GateContext& context,
                                         const cluster::Sample& sample) {
  const auto accepted_now = cluster::accepted_applications(sample);
  std::vector<std::string> instances;
  for (const auto& rejected : sample.logins->rejected) {
    const auto& instance = rejected.first;
    const auto& application = rejected.second;
    const bool was_accepted = std::ranges::any_of(context.before, [&](const auto& node) {
      return node.second.accepted_applications.contains(application);
    });
    const bool was_rejected = std::ranges::any_of(context.before, [&](const auto& node) {
      return node.second.rejected_instances.contains(instance);
    });
    const bool other_release_rejects =
        std::ranges::any_of(context.now.nodes, [&](const auto& node) {
          const auto& other = node.second;
          return other.varz && other.varz->version != sample.varz->version && other.logins &&
                 other.logins->rejected.contains(instance);
        });
    // A server that has just started rejects logins until it reaches the auth callout service.
    if (was_accepted && !was_rejected && !other_release_rejects &&
        !accepted_now.contains(application))
      instances.push_back(instance);
  }
  return instances;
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
  const int tolerated = std::max(1, before->second.clients / kToleratedDivisor);
  const auto expected = fmt::format("at most {}", tolerated);
  const auto now = fresh_sample(context, node.name);
  if (!now || !now.sample->logins) {
    results.unknown(node.name,
                    now ? "no closed connections from /connz: " + now.sample->error : now.missing,
                    expected);
    return;
  }
  const auto locked_out = find_locked_out(context, *now.sample);
  results.add(
      node.name, std::ssize(locked_out) <= tolerated, describe_failures(locked_out), expected);
}

std::vector<ConditionResult> no_new_auth_failures(const GateContext& context) {
  ConditionResults results("no-new-auth-failures");
  for (const auto* node : target_nodes(context))
    check_auth_failures(results, context, *node);
  return results.take();
}

}  // namespace

std::vector<Condition> auth_failure_conditions() {
  return {{"no-new-auth-failures",
           "the node accepts the applications that could log in before, except for at most one "
           "client or 10 %",
           no_new_auth_failures}};
}

}  // namespace gates
