// SPDX-License-Identifier: Apache-2.0
#include "checks/cluster_checks.h"
#include "cluster/io/missing_subscriptions.h"
#include "findings/not_checked.h"

namespace checks {

findings::Findings check_interest(const Input& input) {
  const auto servers = cluster::comparable_servers(input.plan);
  if (servers.size() < 2 || has_outage(input)) return {};
  auto& poller = *input.poller;
  const auto compared = cluster::find_missing_subscriptions(poller, servers, "");
  if (!compared) return {};  // canceled, so no run will start
  const auto& [missing, subscriptions] = *compared;
  findings::Findings found;
  if (!missing.empty())
    found = cluster::find_causes(poller, missing, subscriptions, cluster::find_leaders(poller))
                .findings;
  for (const auto& [node, reason] : subscriptions.unchecked)
    found.push_back(findings::kNotChecked.at(
        node, "Some of the server's subscriptions were not compared: " + reason + "."));
  return found;
}

}  // namespace checks
