// SPDX-License-Identifier: Apache-2.0
#include "base/text.h"
#include "base/workers.h"
#include "checks/expiry.h"
#include "findings/not_checked.h"
#include "nats/jwt.h"

#include <algorithm>

#include <fmt/core.h>

namespace checks {

namespace {

using base::Json;

constexpr std::size_t kMaxParallelRequests = 8;
constexpr base::nanoseconds kTimeForAccounts = std::chrono::seconds(5);

Json claims_in(const std::string& jwt) {
  auto claims = nats::decode_claims(jwt);
  return claims ? *std::move(claims) : Json();
}

// Adds the JWT that a server has loaded, and the one that it loads next. Either is null if unknown.
// Source: github.com/nats-io/jwt/v2, claims.go.
void add_jwts(Credentials& found, Credential model, const Json& loaded, const Json& next) {
  const auto add = [&](const Json& claims, bool is_loaded, bool is_next) {
    constexpr std::int64_t kLatest = 7'258'118'400;  // the year 2200, within the range of WallTime
    const auto time_of = [&](const char* key) {
      return base::WallTime(
          std::chrono::seconds(std::clamp<std::int64_t>(claims[key].integer(), 0, kLatest)));
    };
    if (claims["exp"].integer() <= 0) return;
    const auto name = claims["name"].text();
    model.name = fmt::format("JWT of the {} {}",
                             model.use == Credential::Use::operator_jwt ? "operator" : "account",
                             name.empty() ? claims["sub"].text() : name);
    model.not_before = std::max(time_of("iat"), time_of("nbf"));
    model.not_after = time_of("exp");
    model.is_loaded = is_loaded;
    model.is_next = is_next;
    found.all.push_back(model);
  };
  const bool differ = !next.is_null() && next["exp"].integer() != loaded["exp"].integer();
  add(loaded, true, !differ);
  if (differ) add(next, false, true);
}

void add_operators(Credentials& found, const CredentialSource& server) {
  const Credential model{server.node->name, Credential::Use::operator_jwt, {}};
  auto next = claims_in(server.config != nullptr ? server.config->operator_jwt() : "");
  for (const auto& loaded : server.varz->trusted_operators_claim)
    add_jwts(found, model, loaded, std::exchange(next, {}));  // both lists have the same order
}

// A resolver with a directory keeps the newest JWT, and lets a server start and rejoin even if that of
// the system account has expired. Any other one does not. Source: seen with 2.10.27 and 2.15.1.
void add_account(Credentials& found,
                 const CredentialSource& server,
                 const std::string& account,
                 const Json& loaded,
                 const std::string& preloaded) {
  const bool starts_afresh = server.config != nullptr && server.config->account_directory().empty();
  const bool is_needed = starts_afresh && account == server.varz->system_account;
  add_jwts(found,
           {server.node->name,
            is_needed ? Credential::Use::system_account : Credential::Use::account,
            {}},
           loaded,
           starts_afresh ? claims_in(preloaded) : Json());
}

using AccountsByNode = std::map<std::string, std::vector<std::string>>;

// Returns the claims of each account, from the first server that lists it. The system accounts come
// first, in case the time runs out.
std::map<std::string, Json> fetch_account_claims(Credentials& found,
                                                 const AccountsByNode& accounts,
                                                 const cluster::Poller& poller) {
  std::map<std::string, Json> claims;
  std::vector<std::pair<std::string, std::string>> requests;  // node and account
  for (const auto& [node, listed] : accounts) {
    for (const auto& account : listed) {
      if (claims.try_emplace(account).second) requests.emplace_back(node, account);
    }
  }
  const auto deadline = base::current_clock().now() + kTimeForAccounts;
  const auto fetch = [&](const auto& request) -> std::optional<Json> {
    if (base::current_clock().now() > deadline) return std::nullopt;
    const auto response = poller.request(request.first,
                                         cluster::MonitoringEndpoint::accountz,
                                         Json::object({{"account", request.second}}));
    if (!response) return std::nullopt;
    return claims_in((*response)["account_detail"]["jwt"].text());
  };
  const auto responses = base::map_concurrently(requests, kMaxParallelRequests, fetch);
  for (std::size_t at = 0; at < requests.size(); ++at)
    claims[requests[at].second] = responses[at].value_or(Json());
  if (const auto missed = std::ranges::count(responses, false, &std::optional<Json>::has_value))
    found.unknown.push_back(findings::kNotChecked.at(
        {},
        fmt::format("The expiry of {} is unknown, because the servers did not report it in time.",
                    base::count_of(static_cast<std::size_t>(missed), "account JWT"))));
  return claims;
}

}  // namespace

Credentials fetch_jwts(const std::vector<CredentialSource>& servers,
                       const cluster::Poller& poller,
                       Accounts accounts) {
  Credentials found;
  AccountsByNode loaded;
  for (const auto& server : servers) {
    if (server.varz->trusted_operators_claim.empty()) continue;
    add_operators(found, server);
    const auto& node = server.node->name;
    loaded[node] = {server.varz->system_account};
    if (accounts == Accounts::system) continue;
    if (const auto listed = poller.accounts(node))
      loaded[node].append_range(*listed);
    else
      found.unknown.push_back(findings::kNotChecked.at(
          node, "The expiry of the account JWTs is unknown: " + listed.error().what + "."));
  }

  auto claims = fetch_account_claims(found, loaded, poller);
  for (const auto& server : servers) {
    auto preloaded = server.config != nullptr ? server.config->preloaded_accounts()
                                              : std::map<std::string, std::string>();
    for (const auto& account : loaded[server.node->name])
      preloaded.try_emplace(account);
    for (const auto& [account, jwt] : preloaded) {
      if (accounts == Accounts::all || account == server.varz->system_account)
        add_account(found, server, account, claims[account], jwt);
    }
  }
  return found;
}

}  // namespace checks
