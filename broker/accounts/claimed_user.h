// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/accounts/authenticator.h"
#include "broker/claims/user_claims.h"

#include <optional>

// Conversion of user claims to an identity, for clients with a JWT and for auth callout responses.
namespace broker {

// Returns the limits of the user, or those of the scoped signing key that signed its JWT.
base::Result<UserLimits> limits_of(const UserClaims& user, const KnownClaims& account);

// Returns when the user must be disconnected, based on the time ranges and expiry in the user's
// JWT. Returns nullopt if the user may not connect at `now`.
std::optional<base::WallTime> allowed_until(const UserClaims& user, base::WallTime now);

// Creates the identity of a user in `account`. Default permissions come from the account's claims,
// if there are any.
Identity make_identity(const UserClaims& user, Account& account, base::WallTime until);

}  // namespace broker
