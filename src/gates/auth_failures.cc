// SPDX-License-Identifier: Apache-2.0
#include "base/first_few.h"
#include "base/text.h"
#include "canary/locked_out.h"
#include "cluster/client_library.h"
#include "cluster/snapshot_summary.h"
#include "gates/evaluation.h"

#include <algorithm>

#include <fmt/core.h>

// Checks that a node does not reject applications that could authenticate before the change. A new
// version may interpret users or credentials differently. No other condition detects this, because
// the server stays healthy and the rejected clients connect to other nodes.
namespace gates {

namespace {

constexpr std::size_t kMaxNamedClients = 3;

std::string describe_failures(const std::vector<std::string>& clients) {
  if (clients.empty()) return "no new authentication failures";
  return fmt::format("new authentication failures from {}: {}",
                     base::count_of(clients.size(), "client"),
                     base::first_few(clients, kMaxNamedClients));
}

void check_auth_failures(ConditionResults& results,
                         const GateContext& context,
                         const plan::Node& node) {
  const auto before = context.before.find(node.name);
  if (before == context.before.end()) {
    results.unknown(node.name, "no authentication data from before the change", "no new failures");
    return;
  }

  const auto locked_out = canary::find_locked_out(context.before, context.now, node.name);
  const auto expected = fmt::format("at most {}", locked_out.tolerated);
  const auto now = fresh_sample(context, node.name);
  if (!now || !now.sample->auth_results) {
    results.unknown(
        node.name,
        now ? "cannot list closed connections from /connz: " + now.sample->error : now.missing,
        expected);
    return;
  }

  const auto& instances = locked_out.instances;
  results.add(
      node.name, instances.size() <= locked_out.tolerated, describe_failures(instances), expected);
  // Blame the change only if an old server accepts the application. Otherwise, its credentials may
  // simply be wrong.
  if (instances.size() > locked_out.tolerated && locked_out.is_served_by_old_server)
    results.blame_change();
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
           "clients that could authenticate before the change can still do so; failures from one "
           "client or up to 10% of clients are tolerated",
           no_new_auth_failures}};
}

}  // namespace gates
