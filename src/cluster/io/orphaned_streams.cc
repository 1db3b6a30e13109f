// SPDX-License-Identifier: Apache-2.0
#include "cluster/io/orphaned_streams.h"

#include "base/workers.h"
#include "cluster/io/leaders.h"

#include <algorithm>

namespace cluster {

const findings::Kind kStreamLost(
    {.id = "stream-lost",
     .severity = findings::Severity::note,
     .why = "Its messages were only on a server that has been removed.",
     .explanation = "The servers may create the stream again, empty. If natsctl knows a backup "
                    "that has it, the summary prints the command that restores it."});

namespace {

using ConsumersByStream = std::map<std::string, std::set<std::string>>;

// Returns what the servers run, for each account that `api` may reach. If the account of its user
// is unknown, returns the streams of all accounts under an empty name.
std::map<std::string, ConsumersByStream> streams_by_account(const Snapshot& now,
                                                            const std::string& domain,
                                                            const JetStreamApi& api) {
  std::map<std::string, ConsumersByStream> accounts;
  auto unlisted = api.accounts_with_credentials();
  const bool selects_account = api.has_every_account() || !unlisted.empty();
  for (const auto& [node, sample] : now.nodes) {
    if (!sample.jetstream || domain_of(sample) != domain) continue;
    for (const auto& account : sample.jetstream->jsz.account_details) {
      unlisted.erase(account.id);
      auto& streams = accounts[account.name];
      for (const auto& stream : account.stream_detail) {
        auto& consumers = streams[stream.name];
        for (const auto& consumer : stream.consumer_detail)
          consumers.insert(consumer.name);
      }
    }
  }
  // In operator mode, a server lists only the accounts that it has loaded.
  for (const auto& id : unlisted)
    accounts.try_emplace(id);
  if (selects_account || accounts.size() == 1) return accounts;

  ConsumersByStream all;
  for (auto& [account, streams] : accounts) {
    for (auto& [stream, consumers] : streams)
      all[stream].merge(consumers);
  }
  return {{"", all}};
}

// An account with tiers may count its consumers only per tier.
std::uint64_t count_assigned_consumers(const base::Json& account_info) {
  std::uint64_t in_tiers = 0;
  for (const auto& [name, tier] : account_info["tiers"].fields())
    in_tiers += tier["consumers"].unsigned_integer();
  return std::max(in_tiers, account_info["consumers"].unsigned_integer());
}

base::Result<OrphanedStreams> compare_account(JetStreamApi& api,
                                              const std::string& account,
                                              const ConsumersByStream& running,
                                              Orphans scope) {
  const auto prefix = account.empty() ? "" : account + "/";
  const auto assigned = TRY(api.stream_names(account));
  OrphanedStreams orphaned;
  std::uint64_t running_consumers = 0;
  for (const auto& stream : assigned) {
    if (const auto at = running.find(stream); at != running.end()) {
      running_consumers += at->second.size();
    } else {
      orphaned.names.push_back(prefix + stream);
    }
  }
  if (scope == Orphans::streams || assigned.empty() ||
      count_assigned_consumers(TRY(api.account_info(account))) <= running_consumers)
    return orphaned;

  for (const auto& stream : assigned) {
    const auto consumers = api.consumer_names(account, stream);
    if (!consumers && consumers.error().code == base::ErrorCode::not_found) continue;
    if (!consumers) return consumers.error();
    for (const auto& consumer : *consumers) {
      if (!running.contains(stream) || !running.at(stream).contains(consumer))
        orphaned.names.push_back(prefix + stream + "/" + consumer);
    }
  }
  return orphaned;
}

}  // namespace

OrphanedStreams find_orphaned_streams(const plan::Plan& plan,
                                      const Poller& poller,
                                      const Snapshot& now,
                                      const std::string& domain,
                                      Orphans scope) {
  auto api = open_api(plan, poller, now, domain);
  if (!api) return {};
  const auto running = streams_by_account(now, domain, *api);
  std::vector<std::string> accounts;
  for (const auto& [account, streams] : running)
    accounts.push_back(account);

  OrphanedStreams all{.names = {}, .is_complete = !running.contains("")};
  const auto compare = [&](const std::string& account) {
    return compare_account(*api, account, running.at(account), scope);
  };
  for (const auto& some : base::map_concurrently(accounts, max_concurrent_accounts(), compare)) {
    all.is_complete = all.is_complete && some;
    if (some) all.names.insert(all.names.end(), some->names.begin(), some->names.end());
  }
  return all;
}

}  // namespace cluster
