// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"

#include <string>
#include <string_view>

namespace nats {

// A host and port, as in `listen`, `client_advertise` and connect_urls.
struct HostPort {
  std::string host;  // an IPv6 address has no brackets
  int port = 0;      // 0 if neither the text nor the caller specified one

  // Parses "host:port", "[::1]:4222" or "host". If `default_port` is set, an empty host (":4222")
  // is also accepted. `default_port` is used if the port is missing, -1 or 0, which matches how
  // nats-server treats advertised addresses.
  static base::Result<HostPort> parse(std::string_view text, int default_port = 0);

  std::string text() const;  // "127.0.0.1:4222", "[::1]:4222"

  bool operator==(const HostPort&) const = default;
};

// The URL of a NATS server, for clients or for other servers:
//
//   nats://127.0.0.1:4222   tls://user:pass@host   nats-route://b.example.net:6222   host:6222
//
// User and password are stored decoded (%40 is '@') and encoded in the output.
struct Url {
  std::string scheme = "nats";
  bool has_user = false;
  bool has_password = false;
  std::string user = {};  // a token, if a client URL has no password
  std::string password = {};
  std::string host = {};
  int port = 0;           // 0 if the URL has no port
  std::string path = {};  // "/a"; only in WebSocket URLs

  // Parses a URL. The default scheme is "nats://".
  static base::Result<Url> parse(std::string_view text);

  std::string text() const;      // includes the password; for dialing and config files
  std::string redacted() const;  // replaces the password with "xxxxx"; for logs and messages

  HostPort address() const { return {host, port}; }

  bool operator==(const Url&) const = default;
};

}  // namespace nats
