// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "base/result.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace broker {

enum class ClaimKind : std::uint8_t {
  root,
  account,
  user,
  activation,
  authorization_response,
  other
};

// The fields common to all kinds of claims. Times are Unix times in seconds; 0: not set.
struct Claims {
  ClaimKind kind = ClaimKind::other;
  int version = 0;
  std::string issuer = {};   // public key of the signer
  std::string subject = {};  // public key of the entity described
  std::string name = {};
  std::string audience = {};
  std::int64_t issued = 0;
  std::int64_t not_before = 0;
  std::int64_t expires = 0;
  std::vector<std::string> tags = {};
  base::Json body = {};  // the complete claims, as signed
};

// Decodes a JWT ("header.claims.signature"). Verifies the issuer's signature, and that the issuer's
// key type may sign this kind of claims. The caller must check whether the issuer is trusted. Error
// messages match nats-server's. Source: github.com/nats-io/jwt v2 decoder.go
base::Result<Claims> decode_token(std::string_view token);

// Encodes claims as a JWT signed with `seed`.
std::string sign_token(const base::Json& claims, std::string_view seed);

// Returns the token between two dashed marker lines, as in a .creds file, or the whole text if
// there are no markers.
std::string extract_jwt(std::string_view text);

}  // namespace broker
