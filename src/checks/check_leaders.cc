// SPDX-License-Identifier: Apache-2.0
#include "checks/jetstream_checks.h"
#include "cluster/leaders.h"
#include "playbook/playbook.h"

#include <algorithm>

#include <fmt/core.h>

namespace checks {

namespace {

using base::Result;

const findings::Kind kLeadersNotMoved(
    {.id = "leaders-not-moved",
     .severity = findings::Severity::note,
     .why = "Publishers may have to wait a few seconds and retry.",
     .explanation = "Before it stops a server, natsctl asks the streams and consumers that it "
                    "leads to step down. That needs a user in their account. In other accounts, "
                    "the lame duck mode of the server transfers the leaders, which takes longer."});

// One replicated stream of each account, by JetStream domain; nullptr if only a consumer is seen.
using Accounts = std::map<std::string, const cluster::RaftGroupView*>;

std::map<std::string, Accounts> movable_by_domain(const cluster::RaftGroups& groups) {
  std::map<std::string, Accounts> domains;
  for (const auto& [key, group] : groups) {
    if (group.expected_replicas() < 2) continue;
    auto& stream = domains[group.domain][group.account];
    if (group.consumer.empty()) stream = &group;
  }
  return domains;
}

// Returns the account of natsctl's login; empty if it has none of these streams.
Result<std::string> own_account(const plan::Plan& plan,
                                const cluster::Poller& poller,
                                const cluster::Snapshot& now,
                                const std::string& domain,
                                const Accounts& accounts) {
  auto api = TRY(cluster::open_api(plan, poller, now, domain));
  for (const auto& [account, stream] : accounts) {
    if (stream && TRY(api.has(*stream))) return account;
  }
  return std::string();
}

}  // namespace

findings::Findings check_leaders(const Input& input) {
  findings::Findings found;
  if (std::ranges::any_of(input.steps.list, playbook::is_access_only)) return found;
  const auto groups = cluster::raft_groups(input.now);
  for (const auto& [domain, accounts] : movable_by_domain(groups)) {
    const auto own = own_account(input.plan, *input.poller, input.now, domain, accounts);
    for (const auto& [account, stream] : accounts) {
      if (own && *own == account) continue;
      found.push_back(kLeadersNotMoved.at(
          account,
          fmt::format(
              "natsctl cannot move the account's JetStream leaders before a server stops{}.",
              own ? "" : ": " + own.error().what),
          "Set `auth` to a user of the most important account."));
    }
  }
  return found;
}

}  // namespace checks
