// SPDX-License-Identifier: Apache-2.0
#include "probe/probe_connection.h"

namespace probe {

base::Result<ProbeConnection> open_probe_connection(const ServerList& servers,
                                                    std::size_t server,
                                                    const std::string& name) {
  ProbeConnection link;
  link.server = server;
  link.leaving = std::make_shared<std::atomic<bool>>(false);

  net::ConnectSettings settings;
  settings.servers = {servers.urls[server]};
  settings.name = name;
  settings.auth = servers.auth;
  settings.reconnect = net::ConnectSettings::Reconnect::none;
  settings.timeout = std::chrono::seconds(1);
  const auto leave = [leaving = link.leaving] { *leaving = true; };
  settings.events.lame_duck = leave;
  settings.events.disconnected = leave;
  settings.events.closed = leave;

  link.connection = TRY(net::NatsConnection::open(settings));
  return link;
}

ServerSelector::ServerSelector(const ServerList& servers,
                               base::Clock& clock,
                               std::size_t home,
                               std::string name)
    : servers_(servers),
      clock_(clock),
      home_(servers.urls.empty() ? 0 : home % servers.urls.size()),
      name_(std::move(name)),
      next_(home_) {}

std::optional<ProbeConnection> ServerSelector::connect_home() {
  if (clock_.now() < retry_at_) return std::nullopt;
  auto link = open_probe_connection(servers_, home_, name_);
  retry_at_ = clock_.now() + kHomeRetryInterval;
  if (!link) return std::nullopt;
  return *std::move(link);
}

}  // namespace probe
