// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/claims/limits.h"

#include <map>
#include <optional>

namespace broker {

enum class ShareKind : std::uint8_t { unknown, stream, service };

// Sampling rate and result subject of service latency measurements.
struct ClaimedLatency {
  int percent = 0;  // 0: only requests with tracing headers
  std::string results = {};
};

// An export or import of an account, as in its JWT.
struct ClaimedExport {
  std::string subject = {};
  ShareKind kind = ShareKind::unknown;
  bool token_required = false;
  std::map<std::string, std::int64_t> revocations = {};
  std::string response_type = {};
  std::int64_t response_threshold = 0;  // nanoseconds
  std::int64_t account_token_position = 0;
  std::optional<ClaimedLatency> latency = {};
  bool allow_trace = false;
};

struct ClaimedImport {
  std::string name = {};
  std::string subject = {};
  std::string account = {};
  std::string token = {};
  std::string to = {};
  std::string local_subject = {};
  ShareKind kind = ShareKind::unknown;
  bool share = false;
  bool allow_trace = false;

  // Returns the subject in the exporting account. For a service without local_subject, that is
  // `to`.
  const std::string& remote_subject() const {
    const bool renamed = kind == ShareKind::service && local_subject.empty() && !to.empty();
    return renamed ? to : subject;
  }

  // Returns the subject of a service in the importing account.
  const std::string& service_subject() const {
    return local_subject.empty() ? subject : local_subject;
  }
};

struct ClaimedMapping {
  struct Destination {
    std::string subject = {};
    std::int64_t weight = 100;  // percent
    std::string cluster = {};
  };

  std::string subject = {};
  std::vector<Destination> destinations = {};
};

struct ClaimedLimits {
  std::int64_t subscriptions = 0;  // per client; kNoLimit: unlimited
  std::int64_t data = 0;
  std::int64_t payload = 0;
  std::int64_t imports = 0;
  std::int64_t exports = 0;
  bool wildcard_exports = false;
  bool disallow_bearer = false;
  std::int64_t connections = 0;
  std::int64_t leaf_connections = 0;
  bool jetstream = false;  // true if any storage limit is not 0

  bool operator==(const ClaimedLimits&) const = default;
};

// An account signing key. If the key is scoped, the users it signs get their permissions from
// `scope`.
struct SigningKey {
  std::optional<UserLimits> scope = {};

  bool operator==(const SigningKey&) const = default;
};

// Auth callout settings: a service of this account authenticates the account's users.
struct ClaimedAuthorization {
  // Users that the callout service itself connects as, which bypass the callout. If empty, auth
  // callout is disabled.
  std::vector<std::string> users = {};
  // Other accounts that the callout service may assign users to; "*" means any account.
  std::vector<std::string> accounts = {};
  std::string xkey = {};  // public curve key to encrypt requests with

  bool is_enabled() const { return !users.empty(); }

  bool may_assign_to(const std::string& account) const;
};

struct AccountClaims {
  // Subject for message traces triggered by a traceparent header.
  std::string trace_subject = {};
  int trace_percent = 0;  // sampling rate; 0: 100 %
  Claims claims = {};
  std::vector<ClaimedImport> imports = {};
  std::vector<ClaimedExport> exports = {};
  ClaimedLimits limits = {};
  std::map<std::string, SigningKey> signing_keys = {};
  // Maps a user key, or "*" for all users, to a cutoff time. JWTs issued up to then are revoked.
  std::map<std::string, std::int64_t> revocations = {};
  ClaimedPermissions default_permissions = {};
  std::vector<ClaimedMapping> mappings = {};
  ClaimedAuthorization authorization = {};

  bool is_expired(std::int64_t now) const { return claims.expires != 0 && claims.expires <= now; }

  bool revokes(const std::string& user, std::int64_t issued) const;
};

base::Result<AccountClaims> decode_account(std::string_view token);

Issues check(const AccountClaims& account, std::int64_t now);

}  // namespace broker
