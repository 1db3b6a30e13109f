// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/units.h"
#include "broker/accounts/authenticator.h"
#include "broker/net/http_tunnel.h"
#include "broker/net/tls_context.h"
#include "broker/net/write_timeout.h"
#include "broker/s2/compression.h"
#include "nats/protocol.h"
#include "nats/url.h"

#include <optional>
#include <string>
#include <vector>

namespace broker {

inline bool is_websocket_url(const nats::Url& url) {
  return url.scheme == "ws" || url.scheme == "wss";
}

// A remote hub to connect to. Source: nats-server server/opts.go (RemoteLeafOpts)
struct LeafRemoteSettings {
  std::vector<nats::Url> urls = {};
  std::string account = {};      // local account; empty: $G
  std::string credentials = {};  // file with a user's JWT and seed
  std::string seed = {};         // seed of a user's nkey
  std::optional<TlsSettings> tls = {};
  bool handshake_first = false;
  bool hub = false;  // this server acts as the hub although it dials
  std::vector<std::string> deny_imports = {};
  std::vector<std::string> deny_exports = {};
  bool randomize = true;           // shuffles the addresses
  bool ignore_discovered = false;  // uses only the configured addresses
  bool isolate = false;            // does not send the interest of other leaf nodes
  bool request_isolation = false;  // requests the same from the peer
  bool disabled = false;           // not dialed
  bool ws_compression = false;     // WebSocket: offers frame compression
  bool ws_no_masking = false;      // WebSocket: sends unmasked frames
  base::nanoseconds first_info_timeout = nats::kLeafFirstInfoTimeout;
  base::nanoseconds dial_timeout{0};  // 0: as in the leafnodes block
  std::optional<HttpProxy> proxy = {};
  ServerCompression compression = default_leaf_compression();

  // Returns whether the hub is reached over WebSocket. All URLs are of the same kind.
  bool is_websocket() const { return !urls.empty() && is_websocket_url(urls.front()); }

  bool operator==(const LeafRemoteSettings&) const = default;
};

// The leafnodes block. Populated from the server options.
// Source: nats-server server/opts.go (LeafNodeOpts)
struct LeafSettings {
  std::string host = nats::kDefaultHost;
  int port = 0;                // 0: no listener; -1: any free port
  std::string advertise = {};  // "host:port" for leaf nodes; empty: the bound address
  bool no_advertise = false;   // the listener's address is not sent to other servers

  // Authentication of inbound leaf nodes. Without users, the rules for clients apply.
  std::vector<User> users = {};  // includes a single `user` or `nkey`
  bool single = false;           // `users` came from a single `user` or `nkey`
  std::string account = {};      // account without authentication; empty: $G
  base::nanoseconds auth_timeout = nats::kAuthTimeout;

  std::optional<TlsSettings> tls = {};
  bool map_certificates = false;
  // Time to wait for a TLS handshake before INFO is sent in plaintext, as for clients. Empty: INFO
  // is sent immediately; 0: INFO is only sent encrypted.
  std::optional<base::nanoseconds> handshake_first = {};

  ServerCompression compression = default_leaf_compression();
  std::string min_version = {};         // rejects older leaf nodes
  bool isolate = false;                 // does not forward interest between leaf nodes
  base::nanoseconds write_deadline{0};  // 0: as for clients
  std::optional<WriteTimeout> write_timeout = {};

  std::vector<LeafRemoteSettings> remotes = {};
  base::nanoseconds reconnect = nats::kLeafReconnectDelay;
  base::nanoseconds dial_timeout = nats::kRouteDialTimeout;
  int connect_error_reports = nats::kConnectErrorReports;  // attempts per logged error
  int reconnect_error_reports = nats::kReconnectErrorReports;

  bool listens() const { return port != 0; }

  bool enabled() const { return listens() || !remotes.empty(); }

  bool operator==(const LeafSettings&) const = default;
};

}  // namespace broker
