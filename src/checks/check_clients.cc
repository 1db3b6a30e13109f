// SPDX-License-Identifier: Apache-2.0
#include "base/contains.h"
#include "base/first_few.h"
#include "base/text.h"
#include "checks/preflight.h"
#include "clients/client_counts.h"
#include "cluster/client_library.h"
#include "cluster/snapshot_summary.h"
#include "net/port_check.h"
#include "platform/for_each_node_parallel.h"

#include <algorithm>
#include <mutex>
#include <set>

#include <fmt/core.h>

namespace checks {

namespace {

constexpr auto kAddressTimeout = std::chrono::milliseconds(500);
constexpr auto kAddressesTimeout = std::chrono::seconds(3);  // for all addresses together
constexpr std::size_t kMaxAddresses = 5;

Finding finding_of(const cluster::LibraryCount& library) {
  const auto subject =
      fmt::format("{} with {}",
                  base::count_of(static_cast<std::size_t>(library.clients), "client"),
                  library.name());
  switch (library.lame_duck_support) {
    case cluster::LameDuckSupport::unsupported:
      return {"",
              subject + " ignore lame duck mode",
              "they reconnect when the server closes the connection; a newer release of the "
              "library may support it",
              Severity::warning};
    case cluster::LameDuckSupport::supported:
      return {"",
              subject +
                  ": the library reports lame duck mode; whether the application reacts to it is "
                  "unknown",
              {},
              Severity::note};
    case cluster::LameDuckSupport::unknown:
      break;
  }
  return {"", subject + ": its support for lame duck mode is unknown", {}, Severity::note};
}

using ClientsByNode = std::map<std::string, std::vector<nats::ConnInfo>>;

// Reports clients that may know only one server. The URLs configured in an application are not
// visible to any server.
Finding finding_of_urls(const std::vector<std::string>& not_advertising,
                        const ClientsByNode& clients) {
  if (not_advertising.empty()) {
    return {"",
            "servers advertise each other, so clients with a single URL can reconnect to other "
            "servers, unless their library or settings ignore advertised servers",
            {},
            Severity::note};
  }
  clients::ClientCounts counts;
  for (const auto& node : not_advertising)
    clients::merge(counts, clients::count_clients(clients.at(node)));
  return {
      "",
      fmt::format("{} no other servers, so clients know only their configured URLs; clients with a "
                  "single URL are disconnected while their server restarts: {}",
                  base::join(not_advertising, ", ") +
                      (not_advertising.size() == 1 ? " advertises" : " advertise"),
                  counts.empty() ? "there are none now" : clients::client_names(counts)),
      "configure at least two server URLs in the clients, or remove cluster.no_advertise",
      Severity::warning};
}

// Reports clients whose servers advertise others, but whose library may ignore that.
void check_single_url_clients(std::vector<Finding>& findings,
                              const std::vector<std::string>& not_advertising,
                              const ClientsByNode& clients) {
  std::vector<nats::ConnInfo> affected;
  for (const auto& [node, connections] : clients) {
    if (std::find(not_advertising.begin(), not_advertising.end(), node) != not_advertising.end())
      continue;
    std::copy_if(connections.begin(),
                 connections.end(),
                 std::back_inserter(affected),
                 [](const auto& client) {
                   return client.kind != "Leafnode" && !cluster::follows_gossip(client);
                 });
  }
  const auto counts = clients::count_clients(affected);
  if (counts.empty()) return;
  findings.push_back({"",
                      "clients whose library may ignore advertised servers; those with a single "
                      "URL are disconnected while their server restarts: " +
                          clients::client_names(counts),
                      "configure at least two server URLs",
                      Severity::warning});
}

// Reports members whose advertised addresses are unreachable from this host, such as a container's
// internal address or 127.0.0.1.
void check_advertised_addresses(std::vector<Finding>& findings,
                                const plan::Plan& plan,
                                const cluster::Snapshot& now) {
  std::set<std::string> urls;
  for (const auto& node : plan.nodes) {
    const auto* sample = now.find(node.name);
    if (sample && sample->varz)
      urls.insert(sample->varz->connect_urls.begin(), sample->varz->connect_urls.end());
  }
  const auto end = std::chrono::steady_clock::now() + kAddressesTimeout;
  std::set<std::string> reachable_ids;
  std::vector<std::string> unreachable;
  for (const auto& url : urls) {
    const auto address = plan::parse_address(url);
    if (!address) continue;
    const auto info = net::fetch_server_info(*address, kAddressTimeout);
    if (info) reachable_ids.insert(info->server_id);
    // An inconclusive result, for example from a listener that requires TLS first, or a timeout.
    const bool is_unclear = !info && info.error().code != base::ErrorCode::refused;
    if (is_unclear || std::chrono::steady_clock::now() > end) return;
    if (!info) unreachable.push_back(url);
  }
  for (const auto& node : plan.nodes) {
    const auto* sample = now.find(node.name);
    if (!sample || !sample->varz || unreachable.empty() ||
        reachable_ids.contains(sample->varz->server_id))
      continue;
    findings.push_back({node.name,
                        "advertised addresses unreachable from this host: no response from " +
                            base::first_few(unreachable, kMaxAddresses),
                        "set client_advertise in its config to the address that clients use",
                        Severity::warning});
  }
}

}  // namespace

std::vector<Finding> check_clients(const plan::Plan& plan, const cluster::Poller& poller) {
  ClientsByNode by_node;
  std::vector<std::string> not_advertising;
  std::vector<const plan::Node*> responsive;  // the others have a finding already
  const auto snapshot = poller.latest();
  for (const auto& node : plan.nodes) {
    const auto* sample = snapshot.find(node.name);
    if (!sample || !sample->varz) continue;
    responsive.push_back(&node);
    by_node[node.name];
    if (sample->varz->connect_urls.empty() && !cluster::route_peers(*sample).empty())
      not_advertising.push_back(node.name);
  }
  std::mutex mutex;
  platform::for_each_node_parallel(responsive, [&](const plan::Node& node) {
    auto clients = poller.clients(node.name);
    const std::lock_guard guard(mutex);
    if (clients) by_node[node.name] = *std::move(clients);
  });
  std::vector<nats::ConnInfo> all;
  for (const auto& [node, clients] : by_node)
    all.insert(all.end(), clients.begin(), clients.end());
  std::vector<Finding> findings;
  for (const auto& library : cluster::count_libraries(all))
    findings.push_back(finding_of(library));
  if (findings.empty()) return findings;
  const bool has_others =
      std::any_of(snapshot.nodes.begin(), snapshot.nodes.end(), [](const auto& at) {
        return !cluster::route_peers(at.second).empty();
      });
  if (plan.has_unmonitored_servers() && !base::contains(plan.policy.accept_missing_clients, "*")) {
    findings.push_back(
        {"",
         "clients that move to an excluded server cannot be seen, so the run would end with exit "
         "code 13",
         "add the excluded servers to `nodes`, too, or set policy.accept_missing_clients: ['*']",
         Severity::warning});
  }
  if (has_others) {
    findings.push_back(finding_of_urls(not_advertising, by_node));
    check_single_url_clients(findings, not_advertising, by_node);
    check_advertised_addresses(findings, plan, snapshot);
  }
  findings.push_back({"",
                      "requests that are in flight when a server stops may fail",
                      "retry requests in the applications",
                      Severity::note});
  return findings;
}

}  // namespace checks
