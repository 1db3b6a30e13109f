// SPDX-License-Identifier: Apache-2.0
#include "broker/accounts/jwt_authentication.h"

#include "broker/accounts/claimed_user.h"
#include "broker/claims/networks.h"
#include "nats/nkey.h"

#include <algorithm>

namespace broker {

namespace {

using base::Error;
using base::ErrorCode;

// Error code of rejections that are logged at the default level.
constexpr ErrorCode kLoggedError = ErrorCode::refused;

Error refused(std::string reason) {
  return {ErrorCode::invalid, std::move(reason)};
}

base::Result<void> check_signature(const UserClaims& user, const Credentials& credentials) {
  if (user.limits.bearer) return {};
  if (credentials.signature.empty()) return refused("Signature missing");
  if (!nats::nkey_verifies(user.claims.subject, credentials.nonce, credentials.signature)) {
    return refused("Signature not verified");
  }
  return {};
}

base::Result<void> check_restrictions(const UserClaims& user,
                                      const KnownClaims& account,
                                      const Credentials& credentials) {
  const auto& limits = user.limits;
  if (limits.bearer && account.claims.limits.disallow_bearer) {
    return refused("Account does not allow bearer tokens");
  }
  if (!allows(limits.connection_types, credentials.connection_type)) {
    return refused("Connection type not allowed");
  }
  TRY(check_signature(user, credentials));
  if (account.claims.revokes(user.claims.subject, user.claims.issued)) {
    return refused("User authentication revoked");
  }

  const bool is_allowed_source =
      limits.sources.empty() ||
      std::any_of(limits.sources.begin(), limits.sources.end(), [&](const std::string& network) {
        return network_contains(network, credentials.address);
      });
  if (!is_allowed_source) return Error(kLoggedError, "Bad src Ip " + credentials.address);
  return {};
}

base::Result<Identity> authenticate_user_jwt(OperatorAccounts& accounts,
                                             const Credentials& credentials,
                                             OperatorAccounts::Fetch fetch) {
  const std::string& sentinel = accounts.rules().default_sentinel;
  if (credentials.jwt.empty() && sentinel.empty())
    return refused("Authentication requires a user JWT");
  auto decoded = decode_user(credentials.jwt);
  if (!decoded && !sentinel.empty()) decoded = decode_user(sentinel);
  if (!decoded) return std::move(decoded).error().in("User JWT not valid");
  UserClaims& user = *decoded;
  if (check(user, accounts.now_seconds()).block(true)) return refused("User JWT no longer valid");

  const auto& pinned = accounts.rules().pinned_accounts;
  if (!pinned.empty() && !std::ranges::contains(pinned, user.account())) {
    accounts.count_pinned_account_failure();
    return refused("Account " + user.account() + " not listed as operator pinned account");
  }

  auto found = accounts.look_up(user.account(), fetch);
  if (!found) return std::move(found).error().in("Account JWT lookup error");
  const auto claims = (*found)->claims();
  if (!accounts.rules().trusts(claims->claims.claims.issuer)) {
    return refused("Account JWT not signed by trusted operator");
  }

  user.limits = TRY(limits_of(user, *claims));
  if (claims->claims.is_expired(accounts.now_seconds())) {
    return refused("Account JWT has expired");
  }
  TRY(check_restrictions(user, *claims, credentials));
  const auto until = allowed_until(user, accounts.now());
  if (!until) return Error(kLoggedError, "Outside connect times");
  return make_identity(user, **found, *until);
}

}  // namespace

JwtLogin authenticate_jwt(OperatorAccounts& accounts,
                          const Credentials& credentials,
                          OperatorAccounts::Fetch fetch) {
  auto identity = authenticate_user_jwt(accounts, credentials, fetch);
  if (identity) return {.identity = *std::move(identity)};
  const Error& error = identity.error();
  return {.error = error.what,
          .logs_as_error = error.code == kLoggedError,
          .needs_fetch =
              fetch == OperatorAccounts::Fetch::cached_only && error.code == ErrorCode::timeout};
}

bool is_outdated(const JwtLogin& login) {
  return login.identity &&
         login.identity->account->claims() != login.identity->grant->account_claims;
}

bool needs_auth_callout(const Identity& identity) {
  const auto& authorization = identity.grant->account_claims->claims.authorization;
  const auto& users = authorization.users;
  return authorization.is_enabled() && !std::ranges::contains(users, identity.user);
}

ClaimStatus claim_status(const Identity& identity, const KnownClaims& now) {
  const UserClaimsGrant& grant = *identity.grant;
  if (grant.bearer && now.claims.limits.disallow_bearer) return ClaimStatus::refused;
  if (now.claims.revokes(grant.subject, grant.issued)) return ClaimStatus::revoked;
  if (!grant.by_signing_key) return ClaimStatus::valid;
  const SigningKey* key = now.signer(grant.issuer);
  const SigningKey* old = grant.account_claims->signer(grant.issuer);
  if (key == nullptr || (old != nullptr && !(*old == *key))) return ClaimStatus::unknown_key;
  return ClaimStatus::valid;
}

}  // namespace broker
