// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/units.h"
#include "broker/net/tls_context.h"
#include "broker/net/write_timeout.h"
#include "nats/protocol.h"
#include "nats/url.h"

#include <optional>
#include <string>
#include <vector>

namespace broker {

// A remote cluster of the gateway block. Plain data.
struct RemoteCluster {
  std::string name = {};
  std::vector<nats::Url> urls = {};     // gateway addresses of its servers
  std::optional<TlsSettings> tls = {};  // empty: as in the gateway block

  bool operator==(const RemoteCluster&) const = default;
};

// The gateway block. Populated from the server options.
// Source: nats-server server/opts.go (GatewayOpts)
struct GatewaySettings {
  std::string name = {};  // name of the local cluster; empty: no gateways
  std::string host = nats::kDefaultHost;
  int port = 0;  // 0: no gateways; -1: any free port

  std::string user = {};  // required from inbound gateways; empty: no authentication
  std::string password = {};
  base::nanoseconds auth_timeout = nats::kAuthTimeout;

  std::optional<TlsSettings> tls = {};  // mutual TLS

  std::vector<RemoteCluster> remotes = {};  // may include the local cluster
  bool reject_unknown = false;              // rejects clusters that are not in `remotes`
  std::string advertise = {};    // "host:port" for remote servers; empty: the bound address
  int connect_retries = 0;       // for clusters learned by gossip
  bool connect_backoff = false;  // exponential backoff, up to 30 s

  base::nanoseconds ping_interval = nats::kGatewayPingInterval;
  int ping_max = nats::kMaxPingsOut;
  std::optional<base::nanoseconds> write_deadline = {};  // empty: as for clients
  std::optional<WriteTimeout> write_timeout = {};
  int connect_error_reports = nats::kConnectErrorReports;
  int reconnect_error_reports = nats::kReconnectErrorReports;

  bool enabled() const { return !name.empty() && port != 0; }

  bool operator==(const GatewaySettings&) const = default;
};

}  // namespace broker
