// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/support/jwt_issuer.h"
#include "tests/support/wire.h"

#include <string>

namespace support {

// An auth callout service: receives requests on its own connection and sends the responses that the
// test specifies.
//
//   AuthorizationService service(Wire::client(port, connect), issuer);
//   guest.send("CONNECT ...");
//   const auto callout = service.next();
//   service.admit(callout, {{"name", "ann"}, {"aud", "APP"}, {"nats", ...}});
class AuthorizationService {
 public:
  // `issuer` signs user JWTs and responses. With a `curve` seed, requests are encrypted for its
  // public key.
  AuthorizationService(Wire wire, KeyPair issuer, std::string curve = {});

  struct CalloutRequest {
    base::Json claims = {};
    std::string reply = {};
    std::string server_xkey = {};  // from the header; empty: none
  };

  CalloutRequest next();

  // Returns a JWT for the user of the request, with these claims in addition to the required ones.
  std::string user_jwt(const CalloutRequest& callout, base::Json claims) const;

  void admit(const CalloutRequest& callout, base::Json claims);
  void refuse(const CalloutRequest& callout, const std::string& reason);

  // Sends any response; `body` is its "nats" claim.
  void answer(const CalloutRequest& callout, base::Json body);
  void answer_raw(const CalloutRequest& callout, std::string bytes);

 private:
  Wire wire_;
  KeyPair issuer_;
  std::string curve_;
};

}  // namespace support
