// SPDX-License-Identifier: Apache-2.0
#include "cluster/io/orphaned_streams.h"

#include "cluster/io/leaders.h"

namespace cluster {

namespace {

// Returns the names of the streams that the servers have, for each account with JetStream.
std::map<std::string, std::set<std::string>> streams_by_account(const Snapshot& now,
                                                                const std::string& domain) {
  std::map<std::string, std::set<std::string>> accounts;
  for (const auto& [node, sample] : now.nodes) {
    if (!sample.jetstream || domain_of(sample) != domain) continue;
    for (const auto& account : sample.jetstream->jsz.account_details) {
      auto& names = accounts[account.name];
      for (const auto& stream : account.stream_detail)
        names.insert(stream.name);
    }
  }
  return accounts;
}

}  // namespace

OrphanedStreams find_orphaned_streams(const plan::Plan& plan,
                                      const Poller& poller,
                                      const Snapshot& now,
                                      const std::string& domain) {
  auto api = open_api(plan, poller, now, domain);
  if (!api) return {};
  auto accounts = streams_by_account(now, domain);
  const bool reaches_all = api->has_every_account() || accounts.size() == 1;
  if (!reaches_all) {
    // The user's account is unknown, so compare against the streams of all accounts.
    std::set<std::string> all;
    for (auto& [account, names] : accounts)
      all.merge(names);
    accounts = {{"", all}};
  }
  OrphanedStreams orphaned{.names = {}, .is_complete = reaches_all};
  for (const auto& [account, running] : accounts) {
    const auto known = api->stream_names(account);
    orphaned.is_complete = orphaned.is_complete && known;
    if (!known) continue;
    for (const auto& name : *known) {
      if (!running.contains(name))
        orphaned.names.push_back(account.empty() ? name : account + "/" + name);
    }
  }
  return orphaned;
}

}  // namespace cluster
