// SPDX-License-Identifier: Apache-2.0
#include "broker/accounts/claimed_rules.h"

#include "broker/claims/sharing_checks.h"
#include "broker/subjects/subject.h"

#include <algorithm>

namespace broker {

namespace {

ExportAccess make_access(const ClaimedExport& claimed_export) {
  ExportAccess access;
  access.token_required = claimed_export.token_required;
  access.account_position = static_cast<std::size_t>(claimed_export.account_token_position);
  return access;
}

ServiceExport make_service_export(const ClaimedExport& claimed_export) {
  ServiceExport service{claimed_export.subject, make_access(claimed_export)};
  if (claimed_export.response_type == "Stream") service.response = ResponseType::stream;
  if (claimed_export.response_type == "Chunked") service.response = ResponseType::chunked;
  if (claimed_export.response_threshold > 0) {
    service.threshold = base::nanoseconds(claimed_export.response_threshold);
  }
  service.allow_trace = claimed_export.allow_trace;
  if (claimed_export.latency)
    service.latency =
        LatencySampling{claimed_export.latency->percent, claimed_export.latency->results};
  return service;
}

// Returns true if the activation token was revoked for its account or for all accounts.
bool is_revoked(const std::map<std::string, std::int64_t>& revocations, const Claims& token) {
  for (const std::string& subject : {token.subject, std::string("*")}) {
    const auto found = revocations.find(subject);
    if (found != revocations.end() && found->second >= token.issued) return true;
  }
  return false;
}

bool is_activated(const ClaimedImport& import,
                  const Claims& importer,
                  const KnownClaims* exporter,
                  std::int64_t now) {
  if (import.token.empty() || exporter == nullptr) return false;

  Issues issues;
  check_activation(import, importer, issues);
  const auto token = decode_token(import.token);
  if (!token || issues.block(true)) return false;
  check_times(*token, now, issues);
  const bool is_expired = token->expires != 0 && token->expires <= now;
  const bool is_own_key = token->issuer == exporter->claims.claims.subject;
  if (issues.block(true) || is_expired ||
      (!is_own_key && exporter->signer(token->issuer) == nullptr)) {
    return false;
  }

  const auto& exports = exporter->claims.exports;
  return std::none_of(exports.begin(), exports.end(), [&](const ClaimedExport& claimed_export) {
    const bool is_matching = claimed_export.kind == import.kind &&
                             is_contained(import.remote_subject(), claimed_export.subject);
    return is_matching && is_revoked(claimed_export.revocations, *token);
  });
}

}  // namespace

AccountRules rules_of(const AccountClaims& claims,
                      const ClaimsLookup& claims_of,
                      std::int64_t now) {
  AccountRules rules;
  rules.name = claims.claims.subject;
  for (const ClaimedExport& claimed_export : claims.exports) {
    if (claimed_export.kind == ShareKind::service)
      rules.service_exports.push_back(make_service_export(claimed_export));
    if (claimed_export.kind == ShareKind::stream) {
      rules.stream_exports.push_back({claimed_export.subject, make_access(claimed_export)});
    }
  }

  for (const ClaimedImport& import : claims.imports) {
    const auto exporter = claims_of(import.account);
    const bool permitted = is_activated(import, claims.claims, exporter.get(), now);
    if (import.kind == ShareKind::service) {
      rules.service_imports.push_back({.account = import.account,
                                       .subject = import.remote_subject(),
                                       .to = import.service_subject(),
                                       .share = import.share,
                                       .permitted = permitted});
    } else {
      // `to` is a prefix; the newer `local_subject` is a complete subject.
      rules.stream_imports.push_back({.account = import.account,
                                      .subject = import.subject,
                                      .prefix = import.local_subject.empty() ? import.to : "",
                                      .to = import.local_subject,
                                      .permitted = permitted,
                                      .allow_trace = import.allow_trace});
    }
  }

  rules.trace = {claims.trace_subject, claims.trace_percent == 0 ? 100 : claims.trace_percent};
  for (const ClaimedMapping& mapping : claims.mappings) {
    Mapping& rule = rules.mappings.emplace_back();
    rule.source = mapping.subject;
    for (const auto& [subject, weight, cluster] : mapping.destinations) {
      rule.destinations.push_back({subject, static_cast<int>(weight), cluster});
    }
  }

  rules.limits.max_connections = claims.limits.connections;
  rules.limits.max_subscriptions = claims.limits.subscriptions;
  rules.limits.max_payload = claims.limits.payload;
  rules.limits.max_leafnodes = claims.limits.leaf_connections;
  rules.jetstream = claims.limits.jetstream;
  return rules;
}

void add_system_service_exports(AccountRules& system) {
  const ExportAccess own_only{.account_position = 4};  // accounts may query only themselves
  const std::vector<ServiceExport> services = {
      {"$SYS.REQ.ACCOUNT.*.CONNZ", own_only, ResponseType::stream},
      {"$SYS.REQ.ACCOUNT.*.STATZ", own_only, ResponseType::stream},
      {"$SYS.REQ.USER.*.INFO"},
      {"$SYS.DEBUG.SUBSCRIBERS"}};
  auto& exports = system.service_exports;
  for (const ServiceExport& claimed_export : services) {
    const bool is_exported = std::any_of(exports.begin(), exports.end(), [&](const auto& claimed) {
      return covers(claimed.subject, claimed_export.subject);
    });
    if (!is_exported) exports.push_back(claimed_export);
  }
}

}  // namespace broker
