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
     .why = "The upgrade works, but clients notice it more.",
     .explanation = "With a user of the system account, natsctl moves the clients of a server in "
                    "small batches, transfers the JetStream meta leader first, and rebalances "
                    "the clients at the end. Without one, it leaves all that to the lame duck "
                    "mode of the server. The temporary node can "
                    "give this access, except in operator mode (JWT)."});

}  // namespace

findings::Findings check_monitoring(const Input& input) {
  const auto view = cluster::observe(input.plan, input.now);
  if (input.poller->system() || gets_access(input)) return {};
  const bool is_operator_mode =
      std::ranges::any_of(view.nodes, [](const auto& node) { return node.second.operator_mode; });
  return {kNoSystemAccount.at(
      "",
      "Without access to the system account, natsctl cannot move clients or the meta leader.",
      is_operator_mode
          ? "Name a user of that account with --system-creds."
          : "Name a user of that account with --system-user, or allow a temporary node.")};
}

}  // namespace checks
