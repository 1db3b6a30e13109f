// SPDX-License-Identifier: Apache-2.0
#include "config/temp_node_addresses.h"

#include "config/config_editor.h"
#include "config/read_config.h"
#include "nats/protocol.h"
#include "platform/platform.h"
#include "platform/temp_node_neighbor.h"

#include <fmt/core.h>

namespace config {

namespace {

constexpr int kAnyPort = -1;

plan::Address bound_address(const nats::HostPort& address) {
  return {address.host, address.port};
}

plan::Address bound_monitoring_address(const ServerConfig& config) {
  const auto https = config.https_address();
  return bound_address(https.port != 0 ? https : config.http_address());
}

bool is_loopback_listener(const plan::Address& bound) {
  return bound && bound.is_loopback();
}

// A gateway has no address in the plan. On the member's host, it can bind the member's.
std::string temp_gateway_host(const ServerConfig& member, const plan::Plan& plan) {
  const auto bound = bound_address(member.address(Listener::gateway));
  const auto* neighbor = platform::neighbor_of_temp_node(plan);
  const bool shares_host = neighbor != nullptr && neighbor->name == plan.temp_node->copy_from;
  return bound.is_loopback() || (shares_host && !bound.is_wildcard())
             ? bound.host
             : plan.temp_node->node.route.host;
}

}  // namespace

void settle_temp_addresses(plan::Plan& plan) {
  const auto* member = plan.temp_node ? plan.find(plan.temp_node->copy_from) : nullptr;
  if (member == nullptr || platform::traits_of(member->executor).uses_images) return;
  auto& temp = plan.temp_node->node;
  const auto is_in_doubt = [&](const plan::Address& address) {
    return address && !address.is_loopback() && address.host != temp.route.host;
  };
  const bool is_hidden = temp.client.is_loopback() && !temp.route.is_loopback();
  if (!is_hidden && !is_in_doubt(temp.client) && !is_in_doubt(temp.monitor)) return;
  const auto config = read_server_config(*member);
  if (!config) return;

  const auto settle = [&](plan::Address& address, const plan::Address& bound) {
    if (is_in_doubt(address)) address.host = bound.is_wildcard() ? temp.route.host : bound.host;
  };
  const auto clients = bound_address(config->address(Listener::clients));
  settle(temp.client, clients);
  // The cluster would advertise a loopback address to the clients on other hosts.
  if (is_hidden && clients.is_wildcard()) temp.client.host = temp.route.host;
  settle(temp.monitor, bound_monitoring_address(*config));
}

base::Result<void> set_temp_listeners(ServerConfig& config,
                                      const ServerConfig& member,
                                      const plan::Plan& plan) {
  const auto& node = plan.temp_node->node;
  // If its address is assigned at startup, the node binds all interfaces and advertises its name.
  // natsctl reaches its loopback ports as it does the member's.
  const bool is_ephemeral = platform::traits_of(node.executor).has_ephemeral_address;
  const auto local = [&](const char* key,
                         const plan::Address& address,
                         const plan::Address& bound) -> base::Result<nats::HostPort> {
    const bool is_private = is_loopback_listener(bound);
    if (is_ephemeral)
      return nats::HostPort{is_private ? bound.host : nats::kDefaultHost, address.port};
    if (!is_private || address.is_loopback() || node.line != 0)
      return nats::HostPort{address.host, address.port};
    return base::Error(
        base::ErrorCode::refused,
        fmt::format(
            "{} would listen on {}, but {} listens only on {}; set temp_node.{} in the plan",
            node.name,
            address.text(),
            plan.temp_node->copy_from,
            bound.text(),
            key));
  };
  const auto bound = [&](Listener listener) { return bound_address(member.address(listener)); };

  ConfigEditor editor(config);
  editor.listen_on(Listener::clients, TRY(local("client", node.client, bound(Listener::clients))));
  editor.listen_on(Listener::cluster, TRY(local("route", node.route, bound(Listener::cluster))));
  if (config.has(Listener::gateway)) {
    const plan::Address address{temp_gateway_host(member, plan), kAnyPort};
    editor.listen_on(Listener::gateway, TRY(local("route", address, bound(Listener::gateway))));
  }
  if (node.monitor) {
    const auto address = TRY(local("monitor", node.monitor, bound_monitoring_address(member)));
    if (node.monitor_tls) editor.monitor_with_tls_on(address);
    if (!node.monitor_tls) editor.monitor_on(address);
  }
  if (!is_ephemeral) return {};
  editor.advertise(Listener::clients, {node.client.host, node.client.port});
  editor.advertise(Listener::cluster, {node.route.host, node.route.port});
  return {};
}

}  // namespace config
