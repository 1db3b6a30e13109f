// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/interest.h"
#include "cluster/io/monitoring_client.h"

namespace cluster {

// Up to this many accounts, a request for each is cheaper than a list that includes the system account.
inline constexpr std::size_t kFewAccounts = 8;

using SubscriptionsByAccount = std::map<std::string, std::vector<nats::SubInfo>>;

// Lists the subscriptions of all accounts with one request. Returns nullopt if the request fails, or
// if its response does not tell the account of every subject, as with imported streams. The caller
// must then ask for each account.
std::optional<SubscriptionsByAccount> fetch_all_subscriptions(MonitoringClient& server);

// Lists the subscriptions to the subjects of one account, including those of importing accounts.
base::Result<std::vector<nats::SubInfo>> fetch_account_subscriptions(MonitoringClient& server,
                                                                     const std::string& account);

// Fetches a server's subscription interest from its monitoring endpoints.
base::Result<Interest> fetch_interest(MonitoringClient& server);

}  // namespace cluster
