// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "nats/monitoring.h"
#include "nats/server_info.h"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

// Interest: the subjects to which a server's own clients, streams and services subscribe, and the
// subscriptions that it knows of other servers and clusters. A message reaches a subscriber on another
// server only if the server where it is published knows the subscription.
//
// Interest can be lost permanently: a server drops a subscription in an account that it does not
// have yet, and no server resends it when a reload adds the account. Source: nats-server
// server/route.go (processRemoteSub), issue 8560; observed on 2.9.10, 2.10.27 and 2.15.1.
namespace cluster {

struct Subscription {
  // Account of the subject; for an import, the exporting account. Empty: not reported.
  std::string account;
  std::string subject;

  auto operator<=>(const Subscription&) const = default;
};

// Owner of a subscription on its own server.
struct Subscriber {
  std::string account = {};  // the importing account if the subject is imported
  std::uint64_t cid = 0;     // ID of a client, as in /connz, or of a stream or consumer
  std::string leaf = {};     // name of the leaf node that owns it; empty: none

  auto operator<=>(const Subscriber&) const = default;
};

struct Interest {
  std::string server_id = {};
  std::set<std::string> accounts = {};  // accounts on the server, except the system account
  std::map<Subscription, std::set<Subscriber>> own = {};
  // Known subscriptions of other servers, by server ID.
  std::map<std::string, std::set<Subscription>> of_others = {};
  std::string gateway = {};  // name of its cluster at gateways; empty: it has none
  // Known subscriptions of other clusters, by gateway name and account. Lacks the accounts whose
  // messages it forwards regardless of interest.
  std::map<std::string, std::map<std::string, std::set<std::string>>> of_gateways = {};
  bool hides_gateways = false;  // releases before 2.10.26 do not list these subscriptions
  std::vector<nats::SubjectPermissions> filters = {};  // cluster permissions: import, export
  bool is_too_large = false;  // it has more than kMaxSubscriptions, which were not queried
};

inline constexpr std::int64_t kMaxSubscriptions = 100'000;

// Subscription of `subscriber` at server `at` that server `unknown_to` does not know, although it
// has the account.
struct MissingInterest {
  std::string at;
  std::string unknown_to;
  Subscription subscription;
  Subscriber subscriber;

  auto operator<=>(const MissingInterest&) const = default;
};

// Compares the servers, by node name, that have a route or gateway to each other. A recent subscription may not have propagated
// yet, so only one that is missing in two consecutive calls is lost. Pure.
std::set<MissingInterest> missing_interest(const std::map<std::string, Interest>& servers);

}  // namespace cluster
