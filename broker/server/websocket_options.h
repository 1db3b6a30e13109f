// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "broker/accounts/authenticator.h"
#include "broker/server/config_report.h"
#include "broker/server/tls_options.h"
#include "broker/sessions/client_session.h"
#include "broker/websocket/acceptor.h"
#include "nats/protocol.h"

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

// The websocket block. Source: nats-server server/opts.go (WebsocketOpts, parseWebsocket),
// server/websocket.go (validateWebsocketOptions)
namespace broker {

struct Options;

struct WebsocketOptions {
  std::string host = nats::kDefaultHost;
  int port = 0;                // 0: disabled; -1: any free port
  std::string advertise = {};  // "host[:port]", advertised instead of host and port
  std::optional<ClientTlsOptions> tls = {};
  bool no_tls = false;
  bool same_origin = false;
  std::vector<std::string> allowed_origins = {};
  bool compression = false;
  base::nanoseconds handshake_timeout{0};  // 0: unlimited
  std::vector<std::pair<std::string, std::string>> headers = {};

  // Authentication: if user, token or no_auth_user is set, these replace the server's settings.
  std::string user = {};
  std::string password = {};
  std::string token = {};
  std::string no_auth_user = {};
  std::optional<base::nanoseconds> auth_timeout = {};
  std::string jwt_cookie = {};
  std::string user_cookie = {};
  std::string password_cookie = {};
  std::string token_cookie = {};
  std::optional<base::nanoseconds> ping_interval = {};  // none: same as for other clients

  bool enabled() const { return port != 0; }

  bool operator==(const WebsocketOptions&) const = default;
};

void apply_websocket(const nats::ConfigField& block, Options& options, ConfigReport& report);

base::Result<void> validate_websocket(const Options& options);

// Returns whether any setting other than the certificates differs. Only certificates can be
// reloaded.
bool websocket_needs_restart(const WebsocketOptions& one, const WebsocketOptions& other);

// Formats the options on one line for error messages, omitting passwords.
std::string format_value(const WebsocketOptions& websocket);

// The effective settings for WebSocket clients: the server's, overridden by the websocket block.
AuthRules websocket_auth(const Options& options);
ClientLimits websocket_limits(const Options& options);
AcceptorSettings acceptor_settings(const WebsocketOptions& websocket,
                                   std::shared_ptr<const TlsContext> tls);
std::unique_ptr<const Cookies> read_cookies(const WebsocketOptions& websocket,
                                            const Upgrade& upgrade);

}  // namespace broker
