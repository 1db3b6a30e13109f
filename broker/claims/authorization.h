// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/claims/issues.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// The auth callout protocol: a server sends an authorization request as a JWT, the service replies
// with an authorization response. Source: github.com/nats-io/jwt v2 authorization_claims.go;
// github.com/nats-io/nats-architecture-and-design ADR-26
namespace broker {

// The request sent to an auth callout service. Empty fields are omitted from the encoded JWT.
struct AuthorizationRequest {
  struct Server {
    std::string name = {};
    std::string host = {};
    std::string id = {};
    std::string version = {};
    std::string cluster = {};
    std::vector<std::string> tags = {};
    std::string xkey = {};
  };

  struct Client {
    std::string host = {};
    std::uint64_t id = 0;
    std::string user = {};
    std::string name = {};
    std::vector<std::string> tags = {};
    std::string name_tag = {};
    std::string kind = {};  // "Client", "Leafnode"
    std::string type = {};  // "nats", "websocket"
    std::string nonce = {};
  };

  // The options of the client's CONNECT.
  struct Connect {
    std::string jwt = {};
    std::string nkey = {};
    std::string signature = {};
    std::string token = {};
    std::string user = {};
    std::string password = {};
    std::string name = {};
    std::string lang = {};
    std::string version = {};
    int protocol = 0;
  };

  struct Tls {
    std::string version = {};  // "1.3"
    std::string cipher = {};
    // The client's certificates in PEM format, leaf first. Set only if they were not verified.
    std::vector<std::string> certificates = {};
    std::vector<std::vector<std::string>> verified_chains = {};
  };

  Server server = {};
  std::string user_nkey = {};  // the public key that the user JWT must be issued for
  Client client = {};
  Connect connect = {};
  std::optional<Tls> tls = {};
};

// Encodes the request as a JWT signed with the server's seed. `subject` is the public key of the
// expected responder. Times are Unix times in seconds.
std::string encode(const AuthorizationRequest& request,
                   const std::string& subject,
                   std::string_view server_seed,
                   std::int64_t now,
                   std::int64_t expires);

struct AuthorizationResponse {
  Claims claims = {};
  std::string user_jwt = {};
  std::string error = {};
  std::string issuer_account = {};  // set if signed by a signing key of this account
};

base::Result<AuthorizationResponse> decode_authorization_response(std::string_view token);

Issues check(const AuthorizationResponse& response, std::int64_t now);

}  // namespace broker
