// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "nats/nkey.h"

#include <map>
#include <string>
#include <string_view>

// Deterministic keys and JWTs for tests.
namespace support {

// A key pair whose private key is derived from a name.
struct KeyPair {
  nats::NkeyKind kind = nats::NkeyKind::user;
  std::string private_key = {};  // 32 bytes

  static KeyPair named(nats::NkeyKind kind, std::string_view name);

  std::string public_key() const;                 // "UAB2..."
  std::string seed() const;                       // "SUAA..."
  std::string sign(std::string_view text) const;  // base64url
};

// Returns signed claims; "iss" is the signer. In version 1, the signature covers the claims only,
// and the algorithm is called "ed25519".
std::string make_jwt(base::Json claims, const KeyPair& signer, int version = 2);

// Returns the credentials file of a user.
std::string make_creds(const std::string& jwt, const KeyPair& user);

// Named keys and JWTs, and the expansion of texts that refer to them:
//
//   key| op operator              @op@ is its public key, @op.seed@ its seed
//   jwt| acme by op {"sub":"@a@","nats":{"type":"account","version":2}}
//                                 @acme@ is that JWT, signed by op now; the names in it may
//                                 be defined later. "jwt1|" creates one of version 1
//   @len acme@                    the length of that JWT in bytes
//   @now@ @now+2@ @now-60@        Unix time in seconds
//   @sign ann@                    the signature by the key ann of the nonce in INFO
//
// Unknown names are left unchanged.
class JwtIssuer {
 public:
  // Returns true if the line was a definition.
  bool define(const std::string& line);

  std::string filled(const std::string& text, const std::string& nonce = {}) const;

 private:
  struct Token {
    std::string signer;
    std::string claims;
    int version;
  };

  std::string value_of(const std::string& name, const std::string& nonce) const;

  std::map<std::string, KeyPair> keys_;
  std::map<std::string, Token> tokens_;
};

}  // namespace support
