// SPDX-License-Identifier: Apache-2.0
#include "backup/destination.h"

#include "backup/cluster_access.h"
#include "base/text.h"
#include "base/workers.h"
#include "cluster/account_names.h"

#include <algorithm>
#include <set>

#include <fmt/core.h>

namespace backup {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

using NamesById = std::map<std::string, std::string>;

// In operator mode, a server lists only the accounts that it has loaded.
NamesById listed_accounts(const cluster::Snapshot& now, const std::string& domain) {
  NamesById names;
  for (const auto& [node, sample] : now.nodes) {
    if (!sample.jetstream || cluster::domain_of(sample) != domain) continue;
    for (const auto& account : sample.jetstream->jsz.account_details)
      names[account.id.empty() ? account.name : account.id] = account.name;
  }
  return names;
}

// Returns the ID of the account that the only user of `api` is in, or an empty string if the server
// does not tell. Source: nats-server server/events.go, userInfoReq (2.10 and later)
std::string fetch_own_account(cluster::JetStreamApi& api) {
  constexpr auto kTimeout = std::chrono::seconds(2);
  const auto connection = api.connection_to("");
  if (!connection) return {};
  const auto response = (*connection)->request("$SYS.REQ.USER.INFO", "", kTimeout);
  const auto json = base::Json::parse(response ? response->data : "");
  return json ? (*json)["data"]["account"].text() : "";
}

class Surveyor {
 public:
  Surveyor(const plan::Plan& plan, cluster::Poller& poller)
      : poller_(poller), now_(poller.fetch()), access_(plan, poller) {}

  Destination run(const OpenedBackup& backup, const std::string& into_account) && {
    std::set<std::string> saved_domains;
    for (const auto& stream : backup.streams)
      saved_domains.insert(stream.saved.id.domain);

    Destination destination;
    for (const auto& stream : backup.streams) {
      auto wanted = stream.saved.id;
      if (!into_account.empty()) wanted.account = wanted.account_id = into_account;
      const auto domain = choose_domain(wanted.domain, saved_domains.size());
      destination.accounts.emplace(
          stream.saved.id, domain ? find_account(*domain, wanted) : FoundAccount(domain.error()));
    }
    add_streams();
    destination.now = std::move(now_);
    destination.lacks_access = lacks_access_;
    return destination;
  }

 private:
  using Account = std::shared_ptr<TargetAccount>;

  Result<std::string> choose_domain(const std::string& saved, std::size_t saved_count) const {
    std::set<std::string> domains;
    for (const auto& [node, sample] : now_.nodes) {
      if (sample.jetstream) domains.insert(cluster::domain_of(sample));
    }
    if (domains.contains(saved)) return saved;
    if (domains.size() == 1 && saved_count == 1) return *domains.begin();
    return Error(ErrorCode::not_found,
                 domains.empty() ? "no server that runs JetStream responds"
                                 : "the cluster has no JetStream domain " + base::quoted(saved));
  }

  Result<NamesById> list_reachable_accounts(const std::string& domain) {
    auto* api = TRY(access_.api(domain));
    if (api->has_every_account()) return listed_accounts(now_, domain);

    auto ids = api->accounts_with_credentials();
    // Makes the servers load the accounts, so that they report their names.
    base::map_concurrently(std::vector(ids.begin(), ids.end()),
                           cluster::max_concurrent_accounts(),
                           [&](const std::string& id) { return api->account_info(id); });
    if (const auto own = ids.empty() ? fetch_own_account(*api) : ""; !own.empty()) ids.insert(own);
    now_ = poller_.fetch();
    const auto listed = listed_accounts(now_, domain);
    if (ids.empty() && listed.size() == 1) return listed;

    NamesById reachable;
    for (const auto& id : ids)
      reachable[id] = listed.contains(id) ? listed.at(id) : id;
    return reachable;
  }

  FoundAccount find_account(const std::string& domain, const StreamId& wanted) {
    if (wanted.account.empty())
      return Error(ErrorCode::invalid, "the backup does not name the stream's account");
    if (!reachable_.contains(domain)) reachable_.emplace(domain, list_reachable_accounts(domain));
    const auto& reachable = reachable_.at(domain);

    auto matches = reachable ? *reachable : NamesById();
    std::erase_if(matches, [&](const auto& account) {
      const auto& [id, name] = account;
      return id != (wanted.account_id.empty() ? wanted.account : wanted.account_id) &&
             (name != wanted.account || cluster::is_account_key(wanted.account_id));
    });
    if (matches.size() == 1)
      return open_account(domain, matches.begin()->first, matches.begin()->second);
    if (!matches.empty())
      return Error(ErrorCode::invalid, "several accounts are named " + wanted.account);
    if (const auto api = access_.api(domain); api && (*api)->has_every_account())
      return Error(ErrorCode::not_found,
                   fmt::format("the cluster has no account {} with JetStream", wanted.account));

    lacks_access_ = true;
    const bool has_key = !wanted.account_id.empty() && wanted.account_id != wanted.account;
    return Error(ErrorCode::refused,
                 fmt::format("natsctl has no access to account {}{}{}",
                             wanted.account,
                             has_key ? " (" + wanted.account_id + ")" : "",
                             reachable ? "" : ": " + reachable.error().what));
  }

  FoundAccount open_account(const std::string& domain,
                            const std::string& id,
                            const std::string& name) {
    const auto fetch = [&]() -> Result<Account> {
      auto* api = TRY(access_.api(domain));
      auto account = std::make_shared<TargetAccount>(domain, name, id, TRY(api->account_info(id)));
      const auto streams = TRY(api->stream_names(id));
      for (const auto& stream : streams)
        account->streams.try_emplace(stream);
      return account;
    };
    const std::pair key(domain, id);
    if (!accounts_.contains(key)) accounts_.emplace(key, fetch());
    const auto& account = accounts_.at(key);
    if (!account) return Error(ErrorCode::not_found, account.error().what).in("account " + name);
    return std::shared_ptr<const TargetAccount>(*account);
  }

  void add_streams() {
    for (const auto& [key, group] : cluster::raft_groups(now_)) {
      const auto account = accounts_.find({group.domain, group.account_id()});
      if (!group.consumer.empty() || account == accounts_.end() || !account->second) continue;
      auto& stream = (*account->second)->streams[group.stream];
      stream.subjects = group.replicas.front().stream->config.subjects;
      if (const auto* leader = group.leader()) stream.state = leader->stream->state;
    }
  }

  cluster::Poller& poller_;
  cluster::Snapshot now_;
  ClusterAccess access_;
  std::map<std::string, Result<NamesById>> reachable_;                       // by domain
  std::map<std::pair<std::string, std::string>, Result<Account>> accounts_;  // by domain and ID
  bool lacks_access_ = false;
};

}  // namespace

Destination survey_destination(const plan::Plan& plan,
                               cluster::Poller& poller,
                               const OpenedBackup& backup,
                               const std::string& into_account) {
  return Surveyor(plan, poller).run(backup, into_account);
}

}  // namespace backup
