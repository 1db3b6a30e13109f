// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/net/event_loop.h"
#include "broker/net/pending_connection.h"
#include "broker/net/tls_context.h"
#include "broker/websocket/upgrade.h"

#include <functional>
#include <memory>
#include <unordered_map>

// Performs the server side of WebSocket handshakes: TLS if configured, then the HTTP upgrade. A
// rejected request gets an error response, and the client may send another one. An accepted
// connection is passed on with a WebSocket transport; only then does it count as a client.
//
// Loop thread only; constructed and destroyed while the loop is not running.
namespace broker {

// Settings for new connections. Immutable, replaced on reload.
struct AcceptorSettings {
  UpgradeSettings upgrade = {};
  std::shared_ptr<const TlsContext> tls = {};  // null: no TLS
  // Time allowed from accepting the connection to sending the upgrade response; 0 means no limit.
  base::nanoseconds timeout{0};
};

// A connection after a successful upgrade.
struct AcceptedUpgrade {
  PendingConnection link;
  Upgrade upgrade;
};

class WebsocketAcceptor {
 public:
  using AcceptedCallback = std::function<void(AcceptedUpgrade)>;

  WebsocketAcceptor(EventLoop& loop, AcceptedCallback on_accepted);
  ~WebsocketAcceptor();

  void open(Socket socket, std::shared_ptr<const AcceptorSettings> settings);

  // Closes all connections whose handshake is not complete.
  void clear();

 private:
  class PendingUpgrade;

  void remove(PendingUpgrade& pending_upgrade);

  EventLoop& loop_;
  const AcceptedCallback on_accepted_;
  std::unordered_map<const PendingUpgrade*, std::shared_ptr<PendingUpgrade>> pending_;
};

}  // namespace broker
