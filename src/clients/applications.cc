// SPDX-License-Identifier: Apache-2.0
#include "clients/applications.h"

#include "base/first_few.h"
#include "clients/client_balance.h"
#include "nats/protocol.h"

#include <fmt/core.h>

namespace clients {

namespace {

constexpr std::size_t kMaxApplicationNames = 5;

}  // namespace

Application application_of(const nats::ConnInfo& client, const Fleets& fleets) {
  const bool has_account = !client.account.empty() && client.account != nats::kGlobalAccount;
  auto library = client.lang.empty() ? "unnamed library" : client.lang;
  if (!client.lang.empty() && !client.version.empty()) library += " " + client.version;
  return {.name = (has_account ? client.account + "/" : "") + fleets.name_of(client),
          .library = std::move(library)};
}

std::string describe_applications(const std::vector<nats::ConnInfo>& clients) {
  Fleets fleets;
  fleets.detect(clients);
  std::map<std::string, int> counts;
  for (const auto& client : clients)
    ++counts[application_of(client, fleets).name];
  std::vector<std::string> names;
  for (const auto& [name, count] : counts)
    names.push_back(count > 1 ? fmt::format("{} × {}", count, name) : name);
  return base::first_few(names, kMaxApplicationNames);
}

// Source: nats-server server/monitor.go, ClosedState.String
bool was_closed_by_client(const nats::ConnInfo& closed) {
  return closed.stop && (closed.reason == "Client Closed" || closed.reason == "Read Error");
}

std::vector<nats::ConnInfo> without_nodes(const Connections& connections) {
  std::vector<nats::ConnInfo> clients;
  clients.reserve(connections.size());
  for (const auto& connection : connections)
    clients.push_back(connection.client);
  return clients;
}

base::Result<Applications> list_applications(const cluster::Poller& poller,
                                             const plan::Plan& plan) {
  Connections all;
  const auto snapshot = poller.cached();
  for (const auto& [node, sample] : snapshot.nodes) {
    if (!plan.is_member(node) && !sample.varz) continue;
    auto clients = movable_clients(poller, node);
    if (!clients) return std::move(clients).error().in(node);
    for (const auto& client : *clients)
      all.push_back({node, client});
  }
  Fleets fleets;
  fleets.detect(without_nodes(all));
  Applications applications;
  for (const auto& connection : all)
    applications[application_of(connection.client, fleets)].push_back(connection);
  return applications;
}

}  // namespace clients
