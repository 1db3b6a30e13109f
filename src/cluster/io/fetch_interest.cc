// SPDX-License-Identifier: Apache-2.0
#include "cluster/io/fetch_interest.h"

#include "base/text.h"
#include "base/workers.h"
#include "nats/monitoring.h"
#include "nats/subject.h"

#include <algorithm>
#include <functional>

namespace cluster {

namespace {

using base::Json;
using base::Result;

constexpr base::nanoseconds kInterestTimeout = std::chrono::seconds(5);
constexpr std::size_t kMaxInterestRequests = 4;  // to one server at a time
constexpr const char* kJetStreamImport = "$JS.API.>";

// Returns whether servers or leaf nodes use the subject internally, or it carries responses of
// imported services.
bool is_internal(const std::string& subject) {
  return subject.starts_with("$SYS.") || subject.starts_with("$LDS.") ||
         subject.starts_with("_R_.");
}

// Returns the account of a subscription received over a route. Its `sid` contains the account,
// unless the route is dedicated to that account: "APP orders" on 2.9, "R APP orders workers" and "L
// leaf APP orders" later. Empty: not reported (nats-broker).
std::string subscription_account(const nats::RouteInfo& route, const nats::SubInfo& subscription) {
  if (!route.account.empty()) return route.account;
  const auto words = base::split(subscription.sid, ' ');
  const std::size_t words_after_account = subscription.qgroup.empty() ? 1 : 2;
  return words.size() > words_after_account ? words[words.size() - words_after_account - 1]
                                            : std::string();
}

template <class Page>
Result<Page> fetch_page(MonitoringClient& server,
                        MonitoringEndpoint endpoint,
                        const Json& options = {}) {
  return Page::from_json(TRY(server.request(endpoint, options, kInterestTimeout)));
}

// Returns the subjects on which the account's clients reach imported services. Every server
// subscribes to them locally and does not propagate them. 2.9 names the field `subject`, later
// releases `local_subject`.
Result<std::set<std::string>> service_imports(MonitoringClient& server,
                                              const std::string& account) {
  const auto accountz = TRY(server.request(
      MonitoringEndpoint::accountz, Json::object({{"account", account}}), kInterestTimeout));
  std::set<std::string> subjects;
  for (const auto& import : accountz["account_detail"]["imports"].items()) {
    const auto* local = import.find("local_subject");
    if (import["type"].text() == "service")
      subjects.insert(local ? local->text() : import["subject"].text());
  }
  return subjects;
}

// Every account imports the JetStream API and some system services. One internal client holds the
// subscriptions of all its service imports. Returns whether that client has no others.
// Source: nats-server server/accounts.go, addServiceImportSub; observed on 2.9.10, 2.12.15 and 2.15.1.
bool has_only_built_in_imports(const std::vector<nats::SubInfo>& subscriptions) {
  std::set<std::uint64_t> importers;
  for (const auto& one : subscriptions) {
    if (one.subject == "$SYS.REQ.ACCOUNT.PING.CONNZ") importers.insert(one.cid);
  }
  return std::ranges::all_of(subscriptions, [&](const nats::SubInfo& one) {
    return is_internal(one.subject) ||
           (!importers.empty() && importers.contains(one.cid) == (one.subject == kJetStreamImport));
  });
}

Result<void> add_own(Interest& interest,
                     MonitoringClient& server,
                     const std::string& account,
                     const std::optional<SubscriptionsByAccount>& all) {
  std::vector<nats::SubInfo> subscriptions;
  if (all && all->contains(account)) {
    subscriptions = all->at(account);
  } else {
    subscriptions = TRY(fetch_account_subscriptions(server, account));
  }
  std::set<std::string> services = {kJetStreamImport};
  if (!has_only_built_in_imports(subscriptions)) services = TRY(service_imports(server, account));
  for (const auto& one : subscriptions) {
    if (!is_internal(one.subject) && !services.contains(one.subject))
      interest.own[{account, one.subject}].insert({.account = one.account, .cid = one.cid});
  }
  return {};
}

// Adds the subscriptions received from leaf nodes. 2.9 does not report which side initiated the
// connection.
Result<void> add_leafs(Interest& interest, MonitoringClient& server) {
  const auto leafz = TRY(server.request(
      MonitoringEndpoint::leafz, Json::object({{"subscriptions", true}}), kInterestTimeout));
  for (const auto& leaf : leafz["leafs"].items()) {
    const auto* is_spoke = leaf.find("is_spoke");
    if (!is_spoke || is_spoke->boolean()) continue;
    const auto account = leaf["account"].text();
    for (const auto& subject : leaf["subscriptions_list"].texts()) {
      if (is_internal(subject) || !interest.accounts.contains(account)) continue;
      interest.own[{account, subject}].insert({.account = account, .leaf = leaf["name"].text()});
    }
  }
  return {};
}

Result<void> add_others(Interest& interest, MonitoringClient& server) {
  // Only the detailed list identifies accounts, but it is much larger.
  const auto options = Json::object(
      {{interest.accounts.size() > 1 ? "subscriptions_detail" : "subscriptions", true}});
  const auto routez = TRY(fetch_page<nats::Routez>(server, MonitoringEndpoint::routez, options));
  for (const auto& permissions : {routez.import, routez.export_}) {
    if (permissions) interest.filters.push_back(*permissions);
  }
  for (const auto& route : routez.routes) {
    auto& known = interest.of_others[route.remote_id];
    if (!route.account.empty() && !interest.accounts.contains(route.account)) continue;
    for (const auto& subject : route.subscriptions_list)
      known.insert(fingerprint_of({route.account, subject}));
    for (const auto& one : route.subscriptions_list_detail)
      known.insert(fingerprint_of({subscription_account(route, one), one.subject}));
  }
  return {};
}

// Source: nats-server server/gateway.go, gatewayInterest.
Result<void> add_gateways(Interest& interest, MonitoringClient& server) {
  const auto options = Json::object({{"accounts", true}, {"subscriptions", true}});
  const auto gatewayz =
      TRY(server.request(MonitoringEndpoint::gatewayz, options, kInterestTimeout));
  interest.gateway = gatewayz["name"].text();
  for (const auto& [cluster, gateway] : gatewayz["outbound_gateways"].fields()) {
    auto& known = interest.of_gateways[cluster];
    // Since 2.9, an account without an entry has no interest.
    for (const auto& account : interest.accounts)
      known[account];
    for (const auto& account : gateway["accounts"].items()) {
      const auto subjects = account["subscriptions_list"].texts();
      known[account["name"].text()].insert(subjects.begin(), subjects.end());
      if (account["interest_mode"].text() != "Interest-Only") known.erase(account["name"].text());
      if (subjects.empty() && account["num_subs"].integer() > 0) interest.hides_gateways = true;
    }
  }
  if (interest.hides_gateways) interest.of_gateways.clear();
  return {};
}

}  // namespace

std::optional<SubscriptionsByAccount> fetch_all_subscriptions(MonitoringClient& server) {
  const auto options = Json::object({{"subscriptions", true}, {"limit", kMaxSubscriptions}});
  auto subsz = fetch_page<nats::Subsz>(server, MonitoringEndpoint::subsz, options);
  if (!subsz || !subsz->page || std::ssize(subsz->page->subscriptions_list) >= kMaxSubscriptions)
    return std::nullopt;
  SubscriptionsByAccount all;
  std::set<std::pair<std::uint64_t, std::string>> ids;
  for (auto& one : subsz->page->subscriptions_list) {
    // A subscription to an imported stream is listed twice, both times with the importing account.
    const bool is_repeated = !ids.emplace(one.cid, one.sid).second;
    if (is_repeated || one.account.empty()) return std::nullopt;
    auto& of_account = all[one.account];
    of_account.push_back(std::move(one));
  }
  return all;
}

Result<std::vector<nats::SubInfo>> fetch_account_subscriptions(MonitoringClient& server,
                                                               const std::string& account) {
  const auto options =
      Json::object({{"subscriptions", true}, {"account", account}, {"limit", kMaxSubscriptions}});
  auto subsz = TRY(fetch_page<nats::Subsz>(server, MonitoringEndpoint::subsz, options));
  if (!subsz.page) return std::vector<nats::SubInfo>();
  return std::move(subsz.page->subscriptions_list);
}

Result<Interest> fetch_interest(MonitoringClient& server) {
  auto overview = base::map_concurrently(
      std::vector{MonitoringEndpoint::varz, MonitoringEndpoint::accountz},
      kMaxInterestRequests,
      [&](auto endpoint) { return server.request(endpoint, {}, kInterestTimeout); });
  const auto varz_json = TRY(std::move(overview.front()));
  const auto varz = TRY(nats::Varz::from_json(varz_json));
  if (varz.subscriptions.value_or(0) > kMaxSubscriptions) return Interest{.is_too_large = true};
  const auto accountz = TRY(std::move(overview.back()));
  Interest interest{.server_id = varz.server_id};
  for (const auto& account : accountz["accounts"].texts()) {
    if (account != accountz["system_account"].text()) interest.accounts.insert(account);
  }
  const auto all =
      interest.accounts.size() > kFewAccounts ? fetch_all_subscriptions(server) : std::nullopt;
  // No two requests write to the same result or field.
  std::vector<std::function<Result<void>()>> requests;
  std::map<std::string, Interest> of_accounts;
  for (const auto& account : interest.accounts)
    requests.emplace_back(
        [&, own = &of_accounts[account]] { return add_own(*own, server, account, all); });
  if (!varz.leaf.fields().empty())
    requests.emplace_back([&] { return add_leafs(interest, server); });
  requests.emplace_back([&] { return add_others(interest, server); });
  if (!varz.gateway["name"].text().empty())
    requests.emplace_back([&] { return add_gateways(interest, server); });
  std::atomic<bool> has_failed = false;  // skip the remaining requests after a failure
  const auto make = [&](const auto& request) {
    auto made = has_failed ? Result<void>() : request();
    if (!made) has_failed = true;
    return made;
  };
  for (auto& made : base::map_concurrently(requests, kMaxInterestRequests, make))
    TRY(std::move(made));
  for (auto& [account, part] : of_accounts) {
    for (auto& [subscription, subscribers] : part.own)
      interest.own[subscription].merge(subscribers);
  }
  return interest;
}

}  // namespace cluster
