// SPDX-License-Identifier: Apache-2.0
#include "broker/accounts/callout_response.h"

#include "base/text.h"
#include "broker/accounts/claimed_user.h"

#include <algorithm>

namespace broker {

namespace {

using base::Error;
using base::ErrorCode;
using base::in_quotes;

Error rejected(std::string reason) {
  return {ErrorCode::refused, std::move(reason)};
}

std::int64_t to_unix_seconds(base::WallTime time) {
  return std::chrono::floor<std::chrono::seconds>(time.time_since_epoch()).count();
}

// Returns the user claims contained in the response.
base::Result<UserClaims> decode_response(const OpenCallout& callout,
                                         std::string_view text,
                                         bool encrypted,
                                         std::int64_t now) {
  const AuthorizationResponse response = TRY(decode_authorization_response(text));
  if (const Issues issues = check(response, now); !issues.list.empty()) {
    return rejected("Authorization response had validation errors: " + issues.list.front().text);
  }
  if (response.claims.subject != callout.user_nkey) {
    return rejected("Auth callout violation: auth callout response is not for expected user");
  }
  if (response.claims.audience != callout.server_id) {
    return rejected("Auth callout violation: auth callout response is not for server");
  }
  if (!response.error.empty()) {
    return rejected("Auth callout service returned an error: " + response.error);
  }

  if (callout.trusted != nullptr && !encrypted) {
    const std::string& signer =
        response.issuer_account.empty() ? response.claims.issuer : response.issuer_account;
    const auto& keys = callout.account->claims()->claims.signing_keys;
    if (signer != callout.account->name() && !keys.contains(signer)) {
      return rejected("Auth callout signing key is unknown");
    }
  }
  return decode_user(response.user_jwt);
}

// Returns the account named by the user's audience, if the configuration allows it.
base::Result<Account*> find_audience_account(const OpenCallout& callout,
                                             const UserClaims& user,
                                             AccountTable& accounts) {
  const std::string on_account = " on account " + in_quotes(callout.account->name());
  if (!user.issuer_account.empty()) {
    return rejected("Error non operator mode account " + in_quotes(callout.account->name()) +
                    ": attempted to use issuer_account");
  }
  const std::string& issuer = callout.rules->issuer;
  if (user.claims.issuer != issuer) {
    return rejected("Wrong issuer for auth callout response" + on_account + ", expected " +
                    in_quotes(issuer) + " got " + in_quotes(user.claims.issuer));
  }
  const std::string& account_name = user.claims.audience;
  if (Account* account = accounts.find(account_name)) return account;
  return rejected("No valid account " + in_quotes(account_name) + " for auth callout response" +
                  on_account + ": account missing");
}

// Returns the account whose key signed the user claims, and sets the limits of that key.
base::Result<Account*> find_issuer_account(const OpenCallout& callout, UserClaims& user) {
  const std::string& service_account = callout.account->name();
  const std::string& account_name = user.account();
  if (account_name != service_account &&
      !callout.account->claims()->claims.authorization.may_assign_to(account_name)) {
    return rejected("Account " + in_quotes(user.claims.issuer) +
                    " not permitted as valid account option for auth callout for account " +
                    in_quotes(service_account));
  }

  const auto found =
      callout.trusted->look_up(account_name, OperatorAccounts::Fetch::allow_blocking);
  if (!found) {
    return rejected("No valid account " + in_quotes(account_name) +
                    " for auth callout response on account " + in_quotes(service_account) + ": " +
                    found.error().what);
  }

  const auto known = (*found)->claims();
  if (known->signer(user.claims.issuer) == nullptr) {
    return rejected("User JWT issuer " + in_quotes(user.claims.issuer) + " is not known");
  }
  user.limits = TRY(limits_of(user, *known));
  return *found;
}

}  // namespace

base::Result<Identity> verify_callout_response(const OpenCallout& callout,
                                               std::string_view response,
                                               bool encrypted,
                                               AccountTable& accounts,
                                               base::WallTime now) {
  UserClaims user = TRY(decode_response(callout, response, encrypted, to_unix_seconds(now)));
  const std::string& own = callout.account->name();
  if (const Issues issues = check(user, to_unix_seconds(now)); !issues.list.empty()) {
    return rejected("Error validating user JWT: " + issues.list.front().text);
  }
  if (user.claims.subject != callout.user_nkey) {
    return rejected("Expected authorized user of " + in_quotes(callout.user_nkey) + " but got " +
                    in_quotes(user.claims.subject) + " on account " + in_quotes(own));
  }

  const auto until = allowed_until(user, now);
  if (!until) {
    return rejected("Authorized user on account " + in_quotes(own) +
                    " outside of valid connect times");
  }
  const auto& types = user.limits.connection_types;
  if (!types.empty() && std::none_of(types.begin(), types.end(), is_connection_type)) {
    return rejected("Authorized user on account " + in_quotes(own) +
                    " using invalid connection type");
  }

  Account* account =
      TRY(callout.trusted != nullptr ? find_issuer_account(callout, user)
                                     : find_audience_account(callout, user, accounts));
  Identity identity = make_identity(user, *account, *until);
  if (callout.rules && account == callout.account) {
    std::optional<PermissionRules> permissions;
    if (identity.permissions != nullptr) permissions = identity.permissions->rules();
    identity.permissions =
        std::make_shared<const Permissions>(deny_callout_subject(std::move(permissions)));
  }
  identity.user = user.claims.name.empty() ? callout.user : user.claims.name;

  // As in nats-server, the limits in these claims are ignored.
  auto grant = std::make_shared<UserClaimsGrant>(*identity.grant);
  grant->from_callout = true;
  grant->name.clear();
  grant->tags.clear();
  grant->max_subscriptions = grant->max_payload = kNoLimit;
  identity.grant = std::move(grant);
  return identity;
}

}  // namespace broker
