// SPDX-License-Identifier: Apache-2.0
#include "config/inactive_settings.h"

#include "base/text.h"
#include "base/workers.h"
#include "config/flows.h"
#include "config/hidden_settings.h"
#include "nats/protocol.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <map>
#include <set>
#include <string_view>

namespace config {

namespace {

using Sentences = std::vector<std::string>;

// With these, a server also rejects a correct password.
constexpr auto kLoginRestrictions = std::to_array<std::string_view>(
    {"auth_callout", "allowed_connection_types", "proxy_required", "verify_and_map"});

std::string example_of(const std::string& subject) {
  auto tokens = base::split(subject, '.');
  std::ranges::replace_if(tokens, [](const auto& one) { return one == "*" || one == ">"; }, "x");
  return base::join(tokens, ".");
}

std::set<std::string> imports_and_mappings(Flows flows) {
  flows.imports.merge(flows.mappings);
  return std::move(flows.imports);
}

// Returns the imports and mappings that `next` adds, by account.
std::map<std::string, Sentences> added_flows(const ServerConfig* previous,
                                             const ServerConfig& next) {
  const auto flows_or_none = [](const ServerConfig* config, const std::string& account) {
    return imports_and_mappings(config != nullptr ? flows_in(*config, account) : Flows());
  };
  std::map<std::string, Sentences> added;
  auto accounts = next.accounts();
  accounts.emplace_back(nats::kGlobalAccount);
  for (const auto& account : accounts) {
    Sentences own;
    std::ranges::set_difference(
        flows_or_none(&next, account), flows_or_none(previous, account), std::back_inserter(own));
    if (!own.empty()) added[account] = std::move(own);
  }
  return added;
}

// A server answers for a service import through a subscription in the importing account.
// Source: nats-server server/accounts.go, addServiceImportSub.
base::Result<Sentences> find_inactive_flows(const std::string& account,
                                            const Sentences& added,
                                            const ServerQuestions& server) {
  const auto detail = TRY(server.describe_account(account));
  Sentences inactive;
  if (detail.is_null()) return inactive;
  const auto flows = flows_of(detail);
  const auto listed = imports_and_mappings(flows);
  for (const auto& flow : added) {
    const auto service = flows.service_subjects.find(flow);
    if (!listed.contains(flow) ||
        (service != flows.service_subjects.end() &&
         !TRY(server.has_subscription(account, example_of(service->second)))))
      inactive.push_back(flow);
  }
  return inactive;
}

std::vector<std::string> users_to_try(const ServerConfig* previous, const ServerConfig& next) {
  const auto is_restriction = [](const std::string& key) {
    return std::ranges::any_of(kLoginRestrictions, [&](auto name) { return key.contains(name); });
  };
  if (std::ranges::any_of(hidden_settings(next), is_restriction)) return {};

  const auto passwords_of = [](const ServerConfig* config) {
    return (config != nullptr ? config->client_auth() : std::nullopt)
        .value_or(AuthSettings())
        .passwords;
  };
  const auto known = passwords_of(previous);
  std::vector<std::string> users;
  for (const auto& entry : passwords_of(&next)) {
    if (!entry.first.empty() && users.size() < kMaxTriedPasswords &&
        !std::ranges::contains(known, entry))
      users.push_back(entry.first);
  }
  return users;
}

}  // namespace

base::Result<Sentences> find_inactive_settings(const ServerConfig* previous,
                                               const ServerConfig& next,
                                               const ServerQuestions& server) {
  constexpr std::size_t kMaxRequests = 4;
  if (next.is_operator_mode()) return Sentences();
  const auto added = added_flows(previous, next);
  const std::vector<std::pair<std::string, Sentences>> accounts(added.begin(), added.end());
  Sentences inactive;
  for (auto& some : base::map_concurrently(accounts, kMaxRequests, [&](const auto& account) {
         return find_inactive_flows(account.first, account.second, server);
       }))
    inactive.append_range(TRY(std::move(some)));

  for (const auto& user : server.find_rejected(users_to_try(previous, next)))
    inactive.push_back("the password of user " + user);
  return inactive;
}

}  // namespace config
