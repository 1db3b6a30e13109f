// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/accounts/authenticator.h"
#include "broker/accounts/operator_accounts.h"

// Authentication of CONNECT by user JWT (operator mode).
// Source: nats-server server/auth.go (processClientOrLeafAuthentication)
namespace broker {

struct JwtLogin {
  std::optional<Identity> identity = {};

  // The reason for a rejection, for the log. `logs_as_error`: logged at the default level, not only
  // in verbose mode.
  std::string error = {};
  bool logs_as_error = false;

  // The account's JWT must be fetched, which Fetch::cached_only does not allow.
  bool needs_fetch = false;
};

JwtLogin authenticate_jwt(OperatorAccounts& accounts,
                          const Credentials& credentials,
                          OperatorAccounts::Fetch fetch);

// Returns true if the account's claims changed since the login.
bool is_outdated(const JwtLogin& login);

// Returns true if the user's account requires this user to be approved by an auth callout service.
bool needs_auth_callout(const Identity& identity);

// Whether a user JWT is still valid after the account's claims have changed.
enum class ClaimStatus : std::uint8_t {
  valid,
  revoked,
  refused,      // a bearer token, which the account no longer allows
  unknown_key,  // the signing key was removed from the account, or its scope changed
};

ClaimStatus claim_status(const Identity& identity, const KnownClaims& now);

}  // namespace broker
