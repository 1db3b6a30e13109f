// SPDX-License-Identifier: Apache-2.0
#include "clients/applications.h"

#include "base/first_few.h"
#include "clients/client_balance.h"
#include "cluster/client_library.h"
#include "nats/protocol.h"

#include <fmt/core.h>

namespace clients {

namespace {

constexpr std::size_t kMaxApplicationNames = 5;

}  // namespace

Application application_of(const nats::ConnInfo& client) {
  const bool has_account = !client.account.empty() && client.account != nats::kGlobalAccount;
  auto library = client.lang.empty() ? "unnamed library" : client.lang;
  if (!client.lang.empty() && !client.version.empty()) library += " " + client.version;
  return {.name = (has_account ? client.account + "/" : "") + cluster::application_name(client),
          .library = std::move(library)};
}

std::string describe_applications(const std::vector<nats::ConnInfo>& clients) {
  std::map<std::string, int> counts;
  for (const auto& client : clients)
    ++counts[application_of(client).name];
  std::vector<std::string> names;
  for (const auto& [name, count] : counts)
    names.push_back(count > 1 ? fmt::format("{} × {}", count, name) : name);
  return base::first_few(names, kMaxApplicationNames);
}

// Source: nats-server server/monitor.go, ClosedState.String
bool was_closed_by_client(const nats::ConnInfo& closed) {
  return closed.stop && (closed.reason == "Client Closed" || closed.reason == "Read Error");
}

base::Result<Applications> list_applications(const cluster::Poller& poller,
                                             const plan::Plan& plan) {
  Applications applications;
  const auto snapshot = poller.latest();
  for (const auto& [node, sample] : snapshot.nodes) {
    if (!plan.is_member(node) && !sample.varz) continue;
    auto clients = movable_clients(poller, node);
    if (!clients) return std::move(clients).error().in(node);
    for (const auto& client : *clients)
      applications[application_of(client)].push_back({node, client});
  }
  return applications;
}

}  // namespace clients
