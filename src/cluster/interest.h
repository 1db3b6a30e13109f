// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "nats/monitoring.h"
#include "nats/server_info.h"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <unordered_set>
#include <vector>

// Subscription interest: the subjects that a server's own clients, streams and services subscribe
// to, and the subscriptions it has learned from other servers and clusters. A message reaches a
// remote subscriber only if the subscription has propagated to the publisher's server.
//
// Interest can be lost permanently: a server drops subscriptions for an account that it does not
// have yet, and its peers do not resend them when a reload adds the account. Source: nats-server
// server/route.go (processRemoteSub), issue 8560; observed on 2.9.10, 2.10.27 and 2.15.1.
namespace cluster {

struct Subscription {
  // The subject's account, or the exporting account for an import. Empty if not reported.
  std::string account;
  std::string subject;

  auto operator<=>(const Subscription&) const = default;
};

// Identifies the owner of a subscription on the server where it was created.
struct Subscriber {
  std::string account = {};  // the importing account if the subject is imported
  std::uint64_t cid = 0;     // ID of a client, as in /connz, or of a stream or consumer
  std::string leaf = {};     // name of the owning leaf node, if any

  auto operator<=>(const Subscriber&) const = default;
};

// Returns a 64-bit hash. Each server knows the subscriptions of all its peers, and their texts would
// take several times the memory.
std::uint64_t fingerprint_of(const Subscription& subscription);

struct Interest {
  std::string server_id = {};
  std::set<std::string> accounts = {};  // accounts on the server, except the system account
  std::map<Subscription, std::set<Subscriber>> own = {};
  // The fingerprints of the subscriptions learned from other servers, keyed by server ID.
  std::map<std::string, std::unordered_set<std::uint64_t>> of_others = {};
  std::string gateway = {};  // the cluster's gateway name; empty without gateways
  // Subscriptions learned from other clusters, keyed by gateway name and account. Omits accounts
  // whose messages are forwarded regardless of interest.
  std::map<std::string, std::map<std::string, std::set<std::string>>> of_gateways = {};
  bool hides_gateways = false;  // versions before 2.10.26 do not list gateway subscriptions
  std::vector<nats::SubjectPermissions> filters = {};  // cluster permissions: import, export
  bool is_too_large = false;  // subscriptions were not fetched: more than kMaxSubscriptions
};

inline constexpr std::int64_t kMaxSubscriptions = 100'000;

// A subscription that has not propagated from its own server (`at`) to another server
// (`unknown_to`), even though the account exists on both.
struct MissingInterest {
  std::string at;
  std::string unknown_to;
  Subscription subscription;
  Subscriber subscriber;

  auto operator<=>(const MissingInterest&) const = default;
};

// Returns the subscriptions that have not propagated between servers connected by a route or
// gateway. `servers` is keyed by node name. A new subscription may still be in flight, so treat it
// as lost only if two consecutive calls report it. No I/O.
std::set<MissingInterest> missing_interest(const std::map<std::string, Interest>& servers);

}  // namespace cluster
