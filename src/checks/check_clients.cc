// SPDX-License-Identifier: Apache-2.0
#include "base/clock.h"
#include "base/first_few.h"
#include "checks/cluster_checks.h"
#include "checks/stream_plan.h"
#include "clients/applications.h"
#include "clients/auth_callout.h"
#include "clients/client_balance.h"
#include "cluster/client_library.h"
#include "cluster/snapshot_summary.h"
#include "net/dialer.h"
#include "net/port_check.h"
#include "platform/for_each_node_parallel.h"
#include "platform/platform.h"

#include <algorithm>
#include <mutex>
#include <set>

namespace checks {

namespace {

const findings::Kind kSingleUrlClients(
    {.id = "single-url-clients",
     .severity = findings::Severity::note,
     .why = "Clients with a single URL stay disconnected while their server restarts.",
     .explanation =
         "A client reconnects using its configured URLs and the URLs its server advertises. Some "
         "libraries and settings ignore advertised servers, and MQTT does not support them. "
         "Servers cannot see which URLs a client was configured with.\n\nA server also advertises "
         "nothing if it cannot list its network interfaces, as under the hardened systemd unit of "
         "nats-server. natsctl then leaves its clients to lame duck mode, and scales R1 and R2 "
         "streams if their versions allow it."});

const findings::Kind kUnreachableAdvertisedAddress(
    {.id = "unreachable-advertised-address",
     .severity = findings::Severity::note,
     .why = "Clients may fail to reconnect to this server.",
     .explanation = "A server advertises the addresses of its network interfaces. In a container "
                    "or behind NAT, clients often cannot reach them. natsctl tries these "
                    "addresses from its own host, which may differ from what the clients can "
                    "reach."});

const findings::Kind kUnmonitoredServers(
    {.id = "unmonitored-servers",
     .severity = findings::Severity::note,
     .why = "Clients that reconnect to an unmonitored server would be reported as missing.",
     .explanation = "natsctl expects the clients it disconnects to reconnect to a monitored "
                    "server. An excluded server is monitored only if it is also listed under "
                    "`nodes`. If you cannot list it, accept missing-clients."});

constexpr auto kAddressTimeout = std::chrono::milliseconds(500);
constexpr auto kAddressesTimeout = std::chrono::seconds(3);  // for all addresses together
constexpr std::size_t kMaxAddresses = 5;

using ClientsByNode = std::map<std::string, std::vector<nats::ConnInfo>>;

// Reports clients that cannot discover other servers, or whose library may ignore discovered
// servers.
void check_single_url_clients(findings::Findings& found,
                              const plan::Plan& plan,
                              const std::vector<std::string>& not_advertising,
                              const ClientsByNode& clients) {
  std::vector<nats::ConnInfo> ignoring;
  for (const auto& [node, connections] : clients) {
    if (platform::traits_of(plan.find(node)->executor).is_behind_service) continue;
    if (std::ranges::contains(not_advertising, node)) {
      if (connections.empty()) continue;
      found.push_back(kSingleUrlClients.at(
          node,
          "The server does not advertise other servers to these clients: " +
              clients::describe_applications(connections) + ".",
          "Give the clients at least two server URLs, or let the server advertise: remove "
          "cluster.no_advertise, or add AF_NETLINK to its unit's RestrictAddressFamilies."));
    } else {
      std::ranges::copy_if(connections, std::back_inserter(ignoring), [](const auto& client) {
        return !cluster::follows_gossip(client);
      });
    }
  }

  if (ignoring.empty()) return;
  found.push_back(
      kSingleUrlClients.at("",
                           "These clients use a library that may ignore advertised servers: " +
                               clients::describe_applications(ignoring) + ".",
                           "Give the clients at least two server URLs."));
}

// Reports members whose advertised addresses are unreachable from this host, such as a container's
// internal address or 127.0.0.1.
void check_advertised_addresses(findings::Findings& found,
                                const plan::Plan& plan,
                                const cluster::Snapshot& now) {
  // From outside the servers' network, natsctl cannot tell which addresses clients can reach.
  if (net::tunnel_status(plan.nodes).is_used) return;

  std::set<std::string> urls;
  for (const auto& node : plan.nodes) {
    const auto* sample = now.find(node.name);
    if (sample && sample->varz)
      urls.insert(sample->varz->connect_urls.begin(), sample->varz->connect_urls.end());
  }

  const auto end = base::current_clock().now() + kAddressesTimeout;
  std::set<std::string> reachable_ids;
  std::vector<std::string> unreachable;
  for (const auto& url : urls) {
    const auto address = plan::parse_address(url);
    if (!address) continue;
    const auto info = net::fetch_server_info(*address, kAddressTimeout);
    if (info) reachable_ids.insert(info->server_id);
    // An inconclusive result, for example from a listener that requires TLS first, or a timeout.
    const bool is_unclear = !info && info.error().code != base::ErrorCode::refused;
    if (is_unclear || base::current_clock().now() > end) return;
    if (!info) unreachable.push_back(url);
  }

  for (const auto& node : plan.nodes) {
    const auto* sample = now.find(node.name);
    if (!sample || !sample->varz || unreachable.empty() ||
        reachable_ids.contains(sample->varz->server_id))
      continue;
    found.push_back(kUnreachableAdvertisedAddress.at(
        node.name,
        "This host cannot reach the server at any advertised address. There is no response from " +
            base::first_few(unreachable, kMaxAddresses) + ".",
        "Set client_advertise in the server config to the address that clients use."));
  }
}

}  // namespace

// Reports auth callout services that are connected to only one server. Monitoring does not show
// whether a service has another URL to fail over to.
findings::Findings check_auth_callouts(const Input& input) {
  findings::Findings found;
  const auto services = clients::find_auth_callouts(*input.poller);
  if (!services) return found;
  for (const auto& [account, instances] : *services) {
    const auto& node = instances.begin()->first;
    if (instances.size() > 1 || !is_restarted(input, node)) continue;
    found.push_back(clients::kAuthCallout.at(
        account,
        "The account's auth callout service is connected only to " + node + ".",
        "Connect a second instance of the service to another server."));
  }
  return found;
}

findings::Findings check_clients(const Input& input) {
  const auto& plan = input.plan;
  ClientsByNode by_node;
  std::vector<std::string> not_advertising;
  std::vector<const plan::Node*> responsive;  // unresponsive nodes are reported elsewhere
  const auto& snapshot = input.now;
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
    auto clients = clients::movable_clients(*input.poller, node.name);
    const std::lock_guard guard(mutex);
    if (clients) by_node[node.name] = *std::move(clients);
  });

  findings::Findings found;
  if (std::ranges::all_of(by_node, [](const auto& at) { return at.second.empty(); })) return found;
  const bool has_others =
      std::any_of(snapshot.nodes.begin(), snapshot.nodes.end(), [](const auto& at) {
        return !cluster::route_peers(at.second).empty();
      });
  if (plan.has_unmonitored_servers()) {
    found.push_back(
        kUnmonitoredServers.at("",
                               "natsctl cannot see the clients that move to an excluded server.",
                               "List the excluded servers under `nodes` as well."));
  }
  if (has_others) {
    check_single_url_clients(found, plan, not_advertising, by_node);
    check_advertised_addresses(found, plan, snapshot);
  }
  return found;
}

}  // namespace checks
