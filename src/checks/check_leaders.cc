// SPDX-License-Identifier: Apache-2.0
#include "actions/leaders.h"
#include "base/text.h"
#include "checks/preflight.h"
#include "cluster/snapshot_summary.h"
#include "playbook/temp_node_choice.h"

#include <fmt/core.h>

namespace checks {

namespace {

using base::Result;

constexpr std::size_t kMaxAccounts = 5;  // max number of accounts named; the others are counted

// The replicated streams and consumers of an account, whose leader can be moved.
struct Movable {
  const cluster::RaftGroupView* sample_stream = nullptr;
  std::size_t streams = 0;
  std::size_t consumers = 0;
};

using Accounts = std::map<std::string, Movable>;

std::map<std::string, Accounts> movable_by_domain(const cluster::RaftGroups& groups) {
  std::map<std::string, Accounts> domains;
  for (const auto& [key, group] : groups) {
    if (group.expected_replicas() < 2) continue;
    auto& account = domains[group.domain][group.account];
    if (group.consumer.empty()) account.sample_stream = &group;
    ++(group.consumer.empty() ? account.streams : account.consumers);
  }
  return domains;
}

// Returns the account of natsctl's login; empty if it has none of these streams.
Result<std::string> own_account(const plan::Plan& plan,
                                const cluster::Poller& poller,
                                const cluster::Snapshot& now,
                                const std::string& domain,
                                const Accounts& accounts) {
  auto api = TRY(actions::open_api(plan, poller, now, domain));
  for (const auto& [account, movable] : accounts) {
    if (movable.sample_stream && TRY(api.has(*movable.sample_stream))) return account;
  }
  return std::string();
}

std::string describe_accounts(const Accounts& accounts) {
  std::vector<std::string> names;
  for (const auto& [account, movable] : accounts) {
    if (names.size() == kMaxAccounts) {
      names.push_back(fmt::format("{} more", accounts.size() - kMaxAccounts));
      break;
    }
    names.push_back(fmt::format("{} ({}, {})",
                                account,
                                base::count_of(movable.streams, "stream"),
                                base::count_of(movable.consumers, "consumer")));
  }
  return base::join(names, ", ");
}

}  // namespace

std::vector<Finding> check_leaders(const plan::Plan& plan, const cluster::Poller& poller) {
  std::vector<Finding> findings;
  const auto now = poller.latest();
  if (playbook::only_gives_access(plan, cluster::observe(plan, now))) return findings;
  const auto groups = cluster::raft_groups(now);
  for (auto& [domain, accounts] : movable_by_domain(groups)) {
    const auto own = own_account(plan, poller, now, domain, accounts);
    if (own) accounts.erase(*own);
    if (accounts.empty()) continue;
    findings.push_back(
        {"",
         fmt::format("natsctl cannot transfer the JetStream leaders of these accounts before a "
                     "server stops{}: {}",
                     own ? "" : ", " + own.error().what,
                     describe_accounts(accounts)),
         "lame duck mode transfers them, and publishers may have to wait a few seconds and retry; "
         "to avoid this for the most important account, set `auth` to one of its users",
         Severity::note});
  }
  return findings;
}

}  // namespace checks
