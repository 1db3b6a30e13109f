// SPDX-License-Identifier: Apache-2.0
#include "checks/served_tls.h"

#include "net/dialer.h"
#include "platform/platform.h"

#include <fmt/core.h>

namespace checks {

namespace {

base::Result<plan::Address> address_of_listener(const plan::Node& node,
                                                config::Listener listener,
                                                const nats::HostPort& bound) {
  if (listener == config::Listener::clients) return net::client_address(node);
  if (bound.port <= 0 || platform::traits_of(node.executor).has_own_network) {
    return base::Error(
        base::ErrorCode::not_found,
        fmt::format("the address of the server's {} port is unknown", config::block_of(listener)));
  }
  const bool is_wildcard = bound.host.empty() || bound.host == "0.0.0.0" || bound.host == "::";
  const bool is_local = bound.host == "127.0.0.1" || bound.host == "localhost";
  return net::with_host_zone({is_wildcard || is_local ? node.client.host : bound.host, bound.port},
                             node.executor);
}

}  // namespace

base::Result<net::ServedTls> fetch_served_tls(const plan::Node& node,
                                              config::Listener listener,
                                              const nats::HostPort& bound,
                                              const std::optional<config::TlsOptions>& tls) {
  const auto address = TRY(address_of_listener(node, listener, bound));
  const bool may_send_info =
      listener == config::Listener::clients || listener == config::Listener::leafnodes;
  if (may_send_info && !tls) return net::served_client_tls(address);
  const bool sends_info = may_send_info && tls && !tls->handshake_first;
  return net::served_tls(address, sends_info ? net::Handshake::after_info : net::Handshake::first);
}

}  // namespace checks
