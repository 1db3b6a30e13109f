// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/accounts/operator_accounts.h"
#include "broker/claims/operator_claims.h"
#include "broker/net/tls_context.h"
#include "broker/server/config_report.h"

#include <map>
#include <optional>
#include <string>
#include <vector>

// Settings of operator mode: operators, and the resolver for account JWTs.
// Source: nats-server server/opts.go, server/jwt.go (validateTrustedOperators)
namespace broker {

struct TrustedOperator {
  OperatorClaims claims = {};
  std::string token = {};

  bool operator==(const TrustedOperator& other) const { return token == other.token; }
};

// Where account JWTs are stored.
struct ResolverSettings {
  enum class Kind : std::uint8_t { memory, url, full, cache };

  Kind kind = Kind::memory;
  std::string url = {};        // base URL; the account is appended
  std::string directory = {};  // for full and cache: contains one file per JWT
  bool allow_delete = false;
  bool hard_delete = false;  // otherwise, deleted files are renamed
  std::int64_t limit = 0;    // max number of files; 0: default of the resolver type
  base::nanoseconds ttl{0};
  base::nanoseconds interval{0};  // between synchronizations with other servers; 0: one minute
  base::nanoseconds timeout = std::chrono::milliseconds(1900);  // for fetching a JWT

  bool operator==(const ResolverSettings&) const = default;
};

struct TrustOptions {
  std::vector<TrustedOperator> operators = {};
  std::vector<std::string> keys = {};  // trusted_keys: public keys of operators without a JWT
  std::optional<ResolverSettings> resolver = {};
  TlsSettings resolver_tls = {};                    // for "https" URLs
  std::map<std::string, std::string> preload = {};  // JWTs by account
  std::vector<std::string> pinned_accounts = {};
  std::string default_sentinel = {};  // used for clients that present no JWT

  bool operator==(const TrustOptions&) const = default;
};

// Readers for the individual keys; used by apply_config().
void read_operators(const nats::ConfigField& field, TrustOptions& trust, ConfigReport& report);
void read_trusted_keys(const nats::ConfigField& field, TrustOptions& trust, ConfigReport& report);
void read_resolver(const nats::ConfigField& field, TrustOptions& trust, ConfigReport& report);
void read_preload(const nats::ConfigField& field, TrustOptions& trust, ConfigReport& report);
void read_pinned_accounts(const nats::ConfigField& field,
                          TrustOptions& trust,
                          ConfigReport& report);

// Takes resolver and system account from the operator's JWT, unless the config sets them. No effect
// with several operators.
void complete_trust(TrustOptions& trust, std::string& system_account);

// Which keys may sign accounts. The pinned accounts always include `system_account`.
OperatorRules operator_rules(const TrustOptions& trust, const std::string& system_account);

}  // namespace broker
