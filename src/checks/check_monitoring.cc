// SPDX-License-Identifier: Apache-2.0
#include "checks/cluster_checks.h"
#include "checks/stream_plan.h"
#include "cluster/snapshot_summary.h"

#include <algorithm>

namespace checks {

namespace {

const findings::Kind kNoSystemAccount(
    {.id = "no-system-account",
     .severity = findings::Severity::note,
     .why = "The upgrade still works, but is more disruptive for clients.",
     .explanation = "With a system account user, natsctl moves each server's clients in small "
                    "batches, transfers JetStream meta leadership first, and rebalances clients at "
                    "the end. Without one, it relies on lame duck mode. A temporary node can "
                    "provide this access, except in operator (JWT) mode."});

}  // namespace

findings::Findings check_monitoring(const Input& input) {
  const auto view = cluster::observe(input.plan, input.now);
  if (input.poller->system() || has_temp_node_access(input)) return {};
  const bool is_operator_mode =
      std::ranges::any_of(view.nodes, [](const auto& node) { return node.second.operator_mode; });
  return {kNoSystemAccount.at(
      "",
      "Without access to the system account, natsctl cannot move clients or the meta leader.",
      is_operator_mode ? "Pass system account credentials with --system-creds."
                       : "Pass a system account user with --system-user, or let natsctl start a "
                         "temporary node.")};
}

}  // namespace checks
