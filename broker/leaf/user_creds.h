// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"

#include <string>
#include <string_view>

namespace broker {

// A credentials file: the JWT of a user and the seed of its key.
//
//   -----BEGIN NATS USER JWT-----
//   eyJ0...
//   ------END NATS USER JWT------
//   -----BEGIN USER NKEY SEED-----
//   SUA...
//   ------END USER NKEY SEED------
//
// Only the text between the dashed lines is significant.
// Source: nats-server server/leafnode.go (credsRe).
struct UserCreds {
  std::string jwt = {};
  std::string seed = {};
};

// Parses a credentials file. Errors never contain secrets.
base::Result<UserCreds> read_user_creds(std::string_view text);

}  // namespace broker
