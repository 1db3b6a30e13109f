// SPDX-License-Identifier: Apache-2.0
#include "cluster/interest.h"

#include "base/text.h"
#include "nats/monitoring.h"
#include "nats/subject.h"

#include <algorithm>
#include <functional>

namespace cluster {

namespace {

// Returns whether route permissions may intentionally block the subject between servers.
bool may_be_filtered(const std::map<std::string, Interest>& servers, const std::string& subject) {
  const auto covers = [&](const auto& filter) { return nats::covers_subject(filter, subject); };
  const auto overlaps = [&](const auto& filter) {
    return nats::intersect_subjects(filter, subject).has_value();
  };
  for (const auto& [name, server] : servers) {
    for (const auto& [allow, deny] : server.filters) {
      if ((!allow.empty() && std::ranges::none_of(allow, covers)) ||
          std::ranges::any_of(deny, overlaps))
        return true;
    }
  }
  return false;
}

// Returns the accounts that exist on every server in the cluster of `server`. A gateway may connect
// to any of these servers, and learns only the subscriptions known to that server.
std::set<std::string> common_accounts(const std::map<std::string, Interest>& servers,
                                      const Interest& server) {
  auto accounts = server.accounts;
  for (const auto& [name, other] : servers) {
    const auto& known = other.accounts;
    if (other.gateway == server.gateway)
      std::erase_if(accounts, [&](const auto& account) { return !known.contains(account); });
  }
  return accounts;
}

// Returns whether `peer` does not know a subscription of `server`. False if they are not connected,
// which the conditions full-mesh and gateways-connected cover.
bool is_unknown_to_peer(const Interest& server,
                        const Interest& peer,
                        const Subscription& subscription,
                        const std::set<std::string>& gateway_accounts) {
  if (!peer.accounts.contains(subscription.account)) return false;
  if (const auto route = peer.of_others.find(server.server_id); route != peer.of_others.end())
    return !route->second.contains(fingerprint_of(subscription)) &&
           !route->second.contains(fingerprint_of({"", subscription.subject}));
  const auto gateway = peer.of_gateways.find(server.gateway);
  if (gateway == peer.of_gateways.end() || !gateway_accounts.contains(subscription.account))
    return false;
  const auto known = gateway->second.find(subscription.account);
  return known != gateway->second.end() && !known->second.contains(subscription.subject);
}

}  // namespace

std::uint64_t fingerprint_of(const Subscription& subscription) {
  static_assert(sizeof(std::size_t) == sizeof(std::uint64_t));
  return std::hash<std::string>()(subscription.account + " " + subscription.subject);
}

std::set<MissingInterest> missing_interest(const std::map<std::string, Interest>& servers) {
  std::set<MissingInterest> missing;
  for (const auto& [at, server] : servers) {
    const auto gateway_accounts = common_accounts(servers, server);
    for (const auto& [other, peer] : servers) {
      if (at == other) continue;
      for (const auto& [subscription, subscribers] : server.own) {
        if (!is_unknown_to_peer(server, peer, subscription, gateway_accounts) ||
            may_be_filtered(servers, subscription.subject))
          continue;
        for (const auto& subscriber : subscribers)
          missing.insert({at, other, subscription, subscriber});
      }
    }
  }
  return missing;
}

}  // namespace cluster
