// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/net/http_message.h"

#include <optional>
#include <string>
#include <variant>
#include <vector>

// The server side of a WebSocket handshake: checks the HTTP request and creates the response. No
// I/O.
// Source: RFC 6455 section 4.2; nats-server server/websocket.go (wsUpgrade), checked on 2.9, 2.10
// and 2.15
namespace broker {

// An allowed or requested origin: "https://example.com:8443".
struct Origin {
  std::string scheme = {};
  std::string host = {};  // in lower case
  std::string port = {};  // the scheme's default if not specified

  // Parses an origin URL. Error messages match nats-server's.
  static base::Result<Origin> parse(std::string_view text);

  bool operator==(const Origin&) const = default;
};

// Settings for upgrade requests.
struct UpgradeSettings {
  bool tls = false;
  bool same_origin = false;
  std::vector<Origin> allowed_origins = {};  // empty: any
  bool compression = false;
  std::vector<std::pair<std::string, std::string>> headers = {};  // added to the response
};

// An accepted upgrade.
struct Upgrade {
  enum class Kind : std::uint8_t { client, leafnode };

  Kind kind = Kind::client;
  bool compression = false;
  bool masked = true;              // the peer masks its frames
  bool small_frames = false;       // the peer is a browser
  bool whole_messages = false;     // the peer requires compressed messages in one frame
  std::string forwarded_for = {};  // the client address reported by a proxy
  std::vector<std::pair<std::string, std::string>> cookies = {};
  std::string answer = {};
};

// A rejected upgrade. `reason` is logged unless empty.
struct UpgradeError {
  std::string answer = {};
  std::string reason = {};
  bool closes = false;  // the connection must be closed
};

// The Sec-WebSocket-Accept value for a Sec-WebSocket-Key.
std::string accept_key(const std::string& key);

std::variant<Upgrade, UpgradeError> handle_upgrade(std::string_view head,
                                                   const UpgradeSettings& settings);

}  // namespace broker
