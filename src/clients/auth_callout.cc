// SPDX-License-Identifier: Apache-2.0
#include "clients/auth_callout.h"

#include "base/workers.h"
#include "nats/protocol.h"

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

base::Result<AuthCallouts> find_auth_callouts(const cluster::Poller& poller) {
  constexpr std::size_t kMaxThreads = 16;
  std::vector<std::string> nodes;
  const auto snapshot = poller.cached();
  for (const auto& [node, sample] : snapshot.nodes) {
    if (sample.varz) nodes.push_back(node);
  }

  const auto options =
      base::Json::object({{"subscriptions", true}, {"test", std::string(kAuthCalloutSubject)}});
  const auto responses = base::map_concurrently(nodes, kMaxThreads, [&](const std::string& node) {
    return poller.request(node, cluster::MonitoringEndpoint::subsz, options);
  });

  AuthCallouts services;
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    if (!responses[i]) return base::Error(responses[i].error()).in(nodes[i]);
    for (const auto& match : (*responses[i])["subscriptions_list"].items()) {
      // A subscriber of ">" also receives the requests, but does not answer them.
      if (match["subject"].text() != kAuthCalloutSubject) continue;
      const auto& account = match["account"].text();
      services[account.empty() ? nats::kGlobalAccount : account][nodes[i]] =
          match["cid"].unsigned_integer();
    }
  }
  return services;
}

}  // namespace clients
