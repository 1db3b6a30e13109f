// SPDX-License-Identifier: Apache-2.0
#include "broker/accounts/claimed_user.h"

#include "broker/claims/template.h"
#include "broker/claims/times.h"

#include <algorithm>

namespace broker {

namespace {

using base::Error;
using base::ErrorCode;

std::optional<SubjectRules> rules_of(const ClaimedSubjects& claimed) {
  if (claimed.empty()) return std::nullopt;
  SubjectRules rules;
  if (!claimed.allow.empty()) rules.allow = claimed.allow;
  rules.deny = claimed.deny;
  return rules;
}

// Returns nothing if the claims contain no permissions.
std::optional<PermissionRules> rules_of(const ClaimedPermissions& claimed) {
  if (claimed.empty()) return std::nullopt;
  PermissionRules rules;
  rules.publish = rules_of(claimed.publish).value_or(SubjectRules{});
  rules.subscribe = rules_of(claimed.subscribe).value_or(SubjectRules{});
  if (claimed.responses) {
    ResponseRules responses;
    if (claimed.responses->max != 0) responses.max = claimed.responses->max;
    if (claimed.responses->expires != 0) {
      responses.expires = base::nanoseconds(claimed.responses->expires);
    }
    rules.allow_responses = responses;
  }
  return rules;
}

}  // namespace

base::Result<UserLimits> limits_of(const UserClaims& user, const KnownClaims& account) {
  const SigningKey* key = account.signer(user.claims.issuer);
  if (key == nullptr) return Error(ErrorCode::invalid, "User JWT issuer is not known");
  if (!key->scope) return user.limits;
  if (!user.unlimited) {
    return Error(ErrorCode::invalid,
                 "User JWT is not valid: scoped users require no permissions or limits set");
  }
  const Claims& claims = account.claims.claims;
  auto filled = fill_template(*key->scope, user, {claims.name, claims.subject, claims.tags});
  if (!filled) return Error(ErrorCode::invalid, "User JWT generated invalid permissions");
  return filled;
}

std::optional<base::WallTime> allowed_until(const UserClaims& user, base::WallTime now) {
  const auto remaining = time_left(user.limits, now);
  if (!remaining) return std::nullopt;
  base::WallTime until = base::WallTime::max();
  if (*remaining < base::WallTime::max() - now) until = now + *remaining;
  if (user.claims.expires == 0) return until;
  return std::min(until, base::WallTime(std::chrono::seconds(user.claims.expires)));
}

Identity make_identity(const UserClaims& user, Account& account, base::WallTime until) {
  auto grant = std::make_shared<UserClaimsGrant>();
  grant->subject = user.claims.subject;
  grant->issuer = user.claims.issuer;
  grant->by_signing_key = !user.issuer_account.empty();
  grant->name = user.claims.name;
  grant->tags = user.claims.tags;
  grant->issued = user.claims.issued;
  grant->bearer = user.limits.bearer;
  grant->max_subscriptions = user.limits.subscriptions;
  grant->max_payload = user.limits.payload;
  grant->until = until;
  grant->account_claims = account.claims();

  Identity identity{user.claims.subject, &account};
  auto rules = rules_of(user.limits.permissions);
  if (const KnownClaims* known = grant->account_claims.get()) {
    if (!rules) rules = rules_of(known->claims.default_permissions);
    if (known->claims.authorization.is_enabled()) rules = deny_callout_subject(std::move(rules));
  }
  if (rules) identity.permissions = std::make_shared<const Permissions>(*std::move(rules));
  identity.grant = std::move(grant);
  identity.proxy_required = user.limits.proxy_required;
  return identity;
}

}  // namespace broker
