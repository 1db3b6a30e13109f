// SPDX-License-Identifier: Apache-2.0
#include "checks/jetstream_checks.h"
#include "checks/stream_plan.h"
#include "cluster/io/leaders.h"

#include <fmt/core.h>

namespace checks {

namespace {

const findings::Kind kLeadersNotMoved(
    {.id = "leaders-not-moved",
     .severity = findings::Severity::note,
     .why = "Publishers may have to wait a few seconds and retry.",
     .explanation =
         "Before stopping a server, natsctl asks the stream and consumer leaders on it to step "
         "down. This requires a user in their account. For other accounts, leadership is "
         "transferred when the server enters lame duck mode, which takes longer."});

// One replicated stream of each account, by JetStream domain; nullptr if only a consumer is seen.
using GroupByAccount = std::map<std::string, const cluster::RaftGroupView*>;

std::map<std::string, GroupByAccount> movable_by_domain(const cluster::RaftGroups& groups) {
  std::map<std::string, GroupByAccount> domains;
  for (const auto& [key, group] : groups) {
    if (group.expected_replicas() < 2) continue;
    auto& stream = domains[group.domain][group.account];
    if (group.consumer.empty()) stream = &group;
  }
  return domains;
}

}  // namespace

findings::Findings check_leaders(const Input& input) {
  findings::Findings found;
  if (has_temp_node_access(input)) return found;
  const auto groups = cluster::raft_groups(input.now);
  for (const auto& [domain, accounts] : movable_by_domain(groups)) {
    auto api = cluster::open_api(input.plan, *input.poller, input.now, domain);
    for (const auto& [account, stream] : accounts) {
      const auto has = !api ? api.error() : stream ? api->has(*stream) : base::Result<bool>(false);
      if (has && *has) continue;
      found.push_back(kLeadersNotMoved.at(
          account,
          fmt::format(
              "natsctl cannot move the account's JetStream leaders before a server stops{}.",
              has ? "" : ": " + has.error().what),
          "Set `auth` to a user in that account. In operator mode, you can list several users."));
    }
  }
  return found;
}

}  // namespace checks
