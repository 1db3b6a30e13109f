// SPDX-License-Identifier: Apache-2.0
#include "cluster/io/unlisted_servers.h"

#include "base/clock.h"
#include "base/text.h"
#include "net/port_check.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

namespace cluster {

namespace {

constexpr auto kInfoTimeout = std::chrono::milliseconds(500);
constexpr auto kScanTimeout = std::chrono::seconds(5);  // for all servers together

std::vector<UnlistedServer> find_unknown_peers(const Snapshot& now) {
  std::set<std::string> known;
  for (const auto& [node, sample] : now.nodes) {
    if (sample.varz) known.insert(sample.varz->server_id);
  }
  std::vector<UnlistedServer> unlisted;
  for (const auto& [node, sample] : now.nodes) {
    if (!sample.routez) continue;
    for (const auto& peer : sample.routez->peers) {
      if (!known.insert(peer.remote_id).second) continue;
      unlisted.push_back({.id = peer.remote_id,
                          .name = peer.remote_name.value_or(""),
                          .cluster = sample.varz ? sample.varz->cluster.name : "",
                          .ip = peer.ip});
    }
  }
  return unlisted;
}

// Returns the addresses where unlisted servers may accept clients: first the advertised ones, then
// their hosts with the client ports of other servers.
std::vector<plan::Address> client_addresses(const Snapshot& now,
                                            const std::vector<UnlistedServer>& unlisted) {
  std::vector<plan::Address> addresses;
  const auto add = [&](const plan::Address& address) {
    if (!std::ranges::contains(addresses, address)) addresses.push_back(address);
  };
  for (const auto& [node, sample] : now.nodes) {
    if (!sample.varz) continue;
    for (const auto& url : sample.varz->connect_urls) {
      if (const auto address = plan::parse_address(url)) add(*address);
    }
  }
  std::stable_partition(addresses.begin(), addresses.end(), [&](const auto& address) {
    return std::any_of(unlisted.begin(), unlisted.end(), [&](const UnlistedServer& server) {
      return server.ip == address.host;
    });
  });
  for (const auto& [node, sample] : now.nodes) {
    for (const auto& server : unlisted) {
      if (sample.varz && !server.ip.empty()) add({server.ip, sample.varz->port});
    }
  }
  return addresses;
}

void query_system_account(std::vector<UnlistedServer>& unlisted,
                          SystemAccount& system,
                          std::size_t servers) {
  const auto responses = system.request_all("VARZ", base::Json::object(), servers);
  if (!responses) return;
  for (const auto& response : *responses) {
    for (auto& server : unlisted) {
      if (server.id != response.server.id) continue;
      server.name = response.server.name;
      server.version = response.server.version;
    }
  }
}

}  // namespace

std::string UnlistedServer::text() const {
  std::vector<std::string> known = {client ? client.text() : ip};
  if (!version.empty()) known.push_back(version);
  std::erase(known, "");
  return known.empty() ? label() : fmt::format("{} ({})", label(), base::join(known, ", "));
}

std::vector<UnlistedServer> find_unlisted_servers(const Snapshot& now, SystemAccount* system) {
  auto unlisted = find_unknown_peers(now);
  if (unlisted.empty()) return unlisted;
  if (system != nullptr)
    query_system_account(unlisted, *system, now.nodes.size() + unlisted.size());
  const auto end = base::current_clock().now() + kScanTimeout;
  for (const auto& address : client_addresses(now, unlisted)) {
    const bool all_known =
        std::all_of(unlisted.begin(), unlisted.end(), [](const UnlistedServer& server) {
          return bool(server.client);
        });
    if (all_known || base::current_clock().now() > end) break;
    const auto info = net::fetch_server_info(address, kInfoTimeout);
    if (!info) continue;
    for (auto& server : unlisted) {
      if (server.id != info->server_id) continue;
      // The name of a server without a configured name is its ID.
      if (info->server_name != info->server_id) server.name = info->server_name;
      server.version = info->version;
      server.client = address;
    }
  }
  return unlisted;
}

}  // namespace cluster
