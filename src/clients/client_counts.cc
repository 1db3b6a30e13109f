// SPDX-License-Identifier: Apache-2.0
#include "clients/client_counts.h"

#include "base/first_few.h"
#include "cluster/client_library.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

namespace clients {

namespace {

constexpr std::size_t kMaxClientNames = 20;

Presence presence_of(const ClientKey& client_key,
                     const ClientCounts& counts,
                     const Presence& fallback = {}) {
  const auto at = counts.find(client_key);
  return at == counts.end() ? fallback : at->second;
}

}  // namespace

std::string ClientKey::text() const {
  if (!name.empty()) return fmt::format("{} ({})", name, ip);
  return fmt::format("unnamed {}client ({})", lang.empty() ? "" : lang + " ", ip);
}

ClientCounts count_clients(const std::vector<nats::ConnInfo>& clients) {
  ClientCounts counts;
  for (const auto& client : clients) {
    if (cluster::is_handover_client(client)) continue;
    auto& presence = counts[{client.name, client.ip, client.lang}];
    ++presence.connections;
    if (client.subscriptions > 0) ++presence.subscribers;
  }
  return counts;
}

std::string client_names(const ClientCounts& counts) {
  std::vector<std::string> names;
  for (const auto& [client_key, presence] : counts) {
    names.push_back(presence.connections > 1
                        ? fmt::format("{} × {}", presence.connections, client_key.text())
                        : client_key.text());
  }
  return base::first_few(names, kMaxClientNames);
}

int size_of(const ClientCounts& counts) {
  int size = 0;
  for (const auto& [client_key, presence] : counts)
    size += presence.connections;
  return size;
}

void merge(ClientCounts& to, const ClientCounts& more) {
  for (const auto& [client_key, presence] : more) {
    to[client_key].connections += presence.connections;
    to[client_key].subscribers += presence.subscribers;
  }
}

ClientCounts missing(const ClientCounts& disconnected,
                     const ClientCounts& before,
                     const ClientCounts& now) {
  ClientCounts result;
  for (const auto& [client_key, lost] : disconnected) {
    const auto previous = presence_of(client_key, before, lost);
    const auto current = presence_of(client_key, now);
    const int fewer = std::max(previous.connections - current.connections,
                               previous.subscribers - current.subscribers);
    if (fewer > 0) result[client_key].connections = std::min(fewer, lost.connections);
  }
  return result;
}

int count_pending_logins(const ClientCounts& before, const ClientCounts& now) {
  int sum = 0;
  for (const auto& [client_key, previous] : before) {
    const auto current = presence_of(client_key, now);
    const int absent = std::max(0, previous.connections - current.connections);
    sum += std::max(0, previous.subscribers - current.subscribers - absent);
  }
  return sum;
}

int count_unnamed_logins(const ClientCounts& before, const ClientCounts& now) {
  int sum = 0;
  for (const auto& [client_key, current] : now) {
    const int more = current.connections - presence_of(client_key, before).connections;
    sum += std::max(0, std::min(more, current.connections - current.subscribers));
  }
  return sum;
}

}  // namespace clients
