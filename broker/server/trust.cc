// SPDX-License-Identifier: Apache-2.0
#include "broker/server/trust.h"

#include "base/text.h"
#include "broker/claims/account_claims.h"
#include "broker/claims/user_claims.h"
#include "nats/nkey.h"
#include "nats/version.h"

#include <ctime>

namespace broker {
namespace {

base::Error invalid_trust(std::string what) {
  return {base::ErrorCode::invalid, std::move(what)};
}

bool fetches_over_nats(const TrustOptions& trust) {
  return trust.resolver && (trust.resolver->kind == ResolverSettings::Kind::full ||
                            trust.resolver->kind == ResolverSettings::Kind::cache);
}

base::Result<void> validate_system_account(const Options& options) {
  const auto& operators = options.trust.operators;
  if (options.system_account.empty()) {
    if (operators.front().claims.system_account.empty() && fetches_over_nats(options.trust)) {
      return invalid_trust(
          "using nats based account resolver - the system account needs to be specified in "
          "configuration or the operator jwt");
    }
    return {};
  }

  bool named = false;
  bool same = false;
  for (const TrustedOperator& one : operators) {
    named = named || !one.claims.system_account.empty();
    same = same || one.claims.system_account == options.system_account;
  }
  if (named && !same) {
    return invalid_trust("system_account in config and operator JWT must be identical");
  }
  return {};
}

// Checks the minimum server version required by an operator.
base::Result<void> validate_version(const OperatorClaims& claims, const std::string& version) {
  if (claims.min_version.empty()) return {};
  const auto required = nats::Version::parse(claims.min_version);
  const auto own = nats::Version::parse(version);
  const std::string prefix = "operator " + claims.claims.subject + " expect";
  if (!required) {
    return invalid_trust(prefix + "s version " + claims.min_version +
                         " got error instead: asserted server version must be of the form "
                         "<major>.<minor>.<update>");
  }
  if (!own) return {};

  const std::array<std::tuple<const char*, int, int>, 3> parts = {
      {{"major", required->major, own->major},
       {"minor", required->minor, own->minor},
       {"update", required->patch, own->patch}}};
  for (const auto& [name, required_part, own_part] : parts) {
    if (required_part > own_part) {
      return invalid_trust(prefix + "ed " + name + " version " + std::to_string(required_part) +
                           " > server " + name + " version " + std::to_string(own_part));
    }
    if (own_part > required_part) return {};
  }
  return {};
}

// The default sentinel must be a bearer token, or be signed with a scoped signing key.
base::Result<void> validate_sentinel(const TrustOptions& trust) {
  if (trust.default_sentinel.empty()) return {};
  if (trust.operators.empty())
    return invalid_trust("default sentinel requires operators and accounts");
  const auto user = decode_user(trust.default_sentinel);
  if (!user) return invalid_trust("default sentinel JWT not valid");
  const bool scoped = !user->issuer_account.empty() && user->unlimited;
  if (!user->limits.bearer && !scoped)
    return invalid_trust("default sentinel must be a bearer token");
  return {};
}

// Go's format: "2024-05-01 12:00:00 +0000 UTC".
std::string go_time(std::int64_t seconds) {
  const std::time_t time = seconds;
  std::tm local{};
  std::array<char, 64> text{};
  if (localtime_r(&time, &local) == nullptr) return {};
  return {text.data(), std::strftime(text.data(), text.size(), "%F %T %z %Z", &local)};
}

}  // namespace

base::Result<void> validate_trust(const Options& options) {
  const TrustOptions& trust = options.trust;
  TRY(validate_sentinel(trust));
  if (trust.operators.empty()) return {};

  if (!trust.resolver)
    return invalid_trust("operators require an account resolver to be configured");
  if (!options.accounts.empty()) {
    return invalid_trust("operators do not allow Accounts to be configured directly");
  }
  if (!options.auth.users.empty()) {
    return invalid_trust("operators do not allow users to be configured directly");
  }
  if (!trust.keys.empty()) {
    return invalid_trust("conflicting options for 'TrustedKeys' and 'TrustedOperators'");
  }

  TRY(validate_system_account(options));
  for (const TrustedOperator& one : trust.operators)
    TRY(validate_version(one.claims, options.version));

  for (const std::string& key : operator_rules(trust, options.system_account).trusted_keys) {
    if (nats::is_nkey(key, nats::NkeyKind::root)) continue;
    return invalid_trust("trusted Keys \"" + key +
                         "\" are required to be a valid public operator nkey");
  }
  for (const std::string& key : trust.pinned_accounts) {
    if (nats::is_nkey(key, nats::NkeyKind::account)) continue;
    return invalid_trust("pinned account key \"" + key + "\" is not a valid public account nkey");
  }
  if (options.auth.callout) {
    return invalid_trust("operators do not allow authorization callouts to be configured directly");
  }
  return {};
}

std::vector<std::string> trust_lines(const TrustOptions& trust) {
  std::vector<std::string> lines;
  if (!trust.operators.empty()) lines.emplace_back("Trusted Operators");
  for (const TrustedOperator& one : trust.operators) {
    const Claims& claims = one.claims.claims;
    lines.push_back("  System  : " + base::in_quotes(claims.audience));
    lines.push_back("  Operator: " + base::in_quotes(claims.name));
    lines.push_back("  Issued  : " + go_time(claims.issued));
    lines.push_back("  Expires : " + (claims.expires == 0 ? "Never" : go_time(claims.expires)));
  }
  return lines;
}

std::vector<PreloadIssues> preload_issues(const TrustOptions& trust, std::int64_t now) {
  std::vector<PreloadIssues> all;
  if (trust.operators.empty()) return all;
  for (const auto& [account, token] : trust.preload) {
    const auto claims = decode_account(token);
    if (!claims) continue;
    Issues issues = check(*claims, now);
    if (issues.block(true)) all.push_back({account, std::move(issues)});
  }
  return all;
}

}  // namespace broker
