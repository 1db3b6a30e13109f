// SPDX-License-Identifier: Apache-2.0
#include "clients/auth_callout.h"

#include "base/workers.h"
#include "nats/protocol.h"

#include <algorithm>

namespace clients {

const findings::Kind kAuthCallout(
    {.id = "auth-callout",
     .severity = findings::Severity::risk,
     .why = "Clients cannot authenticate while the service is disconnected, and then stop "
            "reconnecting.",
     .explanation =
         "The auth callout service is itself a client, so restarting its server disconnects it "
         "along with the clients that depend on it. Most libraries stop reconnecting after two "
         "authentication failures. To avoid this, connect instances to two servers. If natsctl has "
         "access to the system account, it moves the service before the server's other clients. If "
         "the service reconnects to the same server, the other clients are moved while it is still "
         "responding. The subject of this finding is the service's account.",
     .source = "https://github.com/nats-io/nats-server/issues/7136"});

namespace {

// The connection ID of one instance, by account.
using InstancesOnServer = std::map<std::string, std::uint64_t>;

std::string account_in(const base::Json& entry) {
  const auto& account = entry["account"].text();
  return account.empty() ? nats::kGlobalAccount : account;
}

bool is_monitored(const std::string& server_name, const cluster::Snapshot& now) {
  return std::ranges::any_of(now.nodes, [&](const auto& node) {
    return node.second.varz && node.second.varz->server_name == server_name;
  });
}

base::Result<InstancesOnServer> find_instances(const cluster::Poller& poller,
                                               const cluster::Snapshot& now,
                                               const std::string& node) {
  InstancesOnServer found;
  // /subsz omits the subscriptions of leaf nodes. Source: nats-server server/sublist.go, localSubs.
  if (cluster::has_leafs(now.nodes.at(node))) {
    const auto leafz = TRY(poller.request(
        node, cluster::MonitoringEndpoint::leafz, base::Json::object({{"subscriptions", true}})));
    for (const auto& leaf : leafz["leafs"].items()) {
      // A monitored server reports its instances itself, and a hub is not this cluster's client.
      if (leaf["is_spoke"].boolean() || is_monitored(leaf["name"].text(), now)) continue;
      if (std::ranges::contains(leaf["subscriptions_list"].texts(), kAuthCalloutSubject))
        found[account_in(leaf)] = leaf["id"].unsigned_integer();
    }
  }

  const auto options =
      base::Json::object({{"subscriptions", true}, {"test", std::string(kAuthCalloutSubject)}});
  const auto subsz = TRY(poller.request(node, cluster::MonitoringEndpoint::subsz, options));
  for (const auto& match : subsz["subscriptions_list"].items()) {
    // A subscriber of ">" also receives the requests, but does not answer them.
    if (match["subject"].text() == kAuthCalloutSubject)
      found[account_in(match)] = match["cid"].unsigned_integer();
  }
  return found;
}

}  // namespace

base::Result<AuthCallouts> find_auth_callouts(const cluster::Poller& poller) {
  constexpr std::size_t kMaxThreads = 16;
  std::vector<std::string> nodes;
  const auto now = poller.cached();
  for (const auto& [node, sample] : now.nodes) {
    if (sample.varz) nodes.push_back(node);
  }
  const auto found = base::map_concurrently(nodes, kMaxThreads, [&](const std::string& node) {
    return find_instances(poller, now, node);
  });

  AuthCallouts services;
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    if (!found[i]) return base::Error(found[i].error()).in(nodes[i]);
    for (const auto& [account, connection] : *found[i])
      services[account][nodes[i]] = connection;
  }
  return services;
}

}  // namespace clients
