// SPDX-License-Identifier: Apache-2.0
#include "broker/claims/account_claims.h"

#include "base/text.h"
#include "broker/claims/sharing_checks.h"
#include "broker/subjects/subject.h"
#include "nats/nkey.h"

#include <algorithm>

namespace broker {

namespace {

using nats::JsonReader;

std::map<std::string, std::int64_t> read_revocations(JsonReader& in) {
  std::vector<std::pair<std::string, std::int64_t>> list;
  in.get("revocations", list);
  return {list.begin(), list.end()};
}

ShareKind read_kind(JsonReader& in) {
  std::string text;
  in.get("type", text);
  if (text == "stream") return ShareKind::stream;
  if (text == "service") return ShareKind::service;
  if (in.find("type") != nullptr) in.add_problem("type");
  return ShareKind::unknown;
}

void read_import(JsonReader& in, AccountClaims& account) {
  ClaimedImport& import = account.imports.emplace_back();
  import.kind = read_kind(in);
  in.get("name", import.name)
      .get("subject", import.subject)
      .get("account", import.account)
      .get("token", import.token)
      .get("to", import.to)
      .get("local_subject", import.local_subject)
      .get("share", import.share)
      .get("allow_trace", import.allow_trace);
}

// `sampling` is a percentage or "headers".
void read_latency(JsonReader& in, ClaimedExport& claimed_export) {
  claimed_export.latency.emplace();
  in.get("results", claimed_export.latency->results);
  const base::Json* sampling = in.find("sampling");
  if (sampling != nullptr && sampling->is_text() && base::lower(sampling->text()) == "headers")
    return;
  in.get("sampling", claimed_export.latency->percent);
}

// {"a":[{"subject":"b","weight":50}]}; a weight of 0 means 100.
void read_mappings(JsonReader& in, AccountClaims& account) {
  const base::Json* mappings = in.find("mappings");
  if (mappings == nullptr) return;
  if (!mappings->is_object()) return in.add_problem("mappings");
  JsonReader sources(*mappings);
  for (const auto& [source, destinations] : mappings->fields()) {
    ClaimedMapping& mapping = account.mappings.emplace_back();
    mapping.subject = source;
    sources.each(source, [&](JsonReader& item) {
      auto& to = mapping.destinations.emplace_back();
      std::uint8_t weight = 0;
      item.get("subject", to.subject).get("weight", weight).get("cluster", to.cluster);
      to.weight = weight == 0 ? 100 : weight;
    });
  }
  if (!sources.done()) in.add_problem("mappings");
}

void read_export(JsonReader& in, AccountClaims& account) {
  ClaimedExport& claimed_export = account.exports.emplace_back();
  claimed_export.kind = read_kind(in);
  claimed_export.revocations = read_revocations(in);
  in.with("service_latency", [&](JsonReader& latency) { read_latency(latency, claimed_export); });
  in.get("subject", claimed_export.subject)
      .get("token_req", claimed_export.token_required)
      .get("response_type", claimed_export.response_type)
      .get("response_threshold", claimed_export.response_threshold)
      .get("account_token_position", claimed_export.account_token_position)
      .get("allow_trace", claimed_export.allow_trace);
}

void read_limits(JsonReader& in, ClaimedLimits& limits) {
  in.get("subs", limits.subscriptions)
      .get("data", limits.data)
      .get("payload", limits.payload)
      .get("imports", limits.imports)
      .get("exports", limits.exports)
      .get("wildcards", limits.wildcard_exports)
      .get("disallow_bearer", limits.disallow_bearer)
      .get("conn", limits.connections)
      .get("leaf", limits.leaf_connections);
  std::int64_t memory = 0;
  std::int64_t disk = 0;
  in.get("mem_storage", memory).get("disk_storage", disk);
  const base::Json* tiers = in.find("tiered_limits");
  limits.jetstream = memory != 0 || disk != 0 || (tiers != nullptr && !tiers->fields().empty());
}

// "AB..." or { "kind": "user_scope", "key": "AB...", "template": {} }
void read_signing_keys(JsonReader& in, AccountClaims& account) {
  const base::Json* keys = in.find("signing_keys");
  if (keys == nullptr) return;
  if (!keys->is_array()) return in.add_problem("signing_keys");
  for (const base::Json& item : keys->items()) {
    if (item.is_text()) {
      account.signing_keys[item.text()] = {};
      continue;
    }
    if (!item.is_object()) continue;  // ignored, as in nats-server

    std::string kind;
    std::string key;
    UserLimits scope;
    scope.subscriptions = scope.data = scope.payload = kNoLimit;
    JsonReader fields(item);
    fields.get("kind", kind).get("key", key).with("template", [&](JsonReader& limits) {
      read_user_limits(limits, scope);
    });
    if (kind != "user_scope" || !fields.done()) in.add_problem("signing_keys");
    account.signing_keys[key] = {std::move(scope)};
  }
}

void read_authorization(JsonReader& in, ClaimedAuthorization& authorization) {
  in.get("auth_users", authorization.users)
      .get("allowed_accounts", authorization.accounts)
      .get("xkey", authorization.xkey);
}

void check_mappings(const AccountClaims& account, Issues& issues) {
  for (const ClaimedMapping& mapping : account.mappings) {
    check_subject(mapping.subject, issues);
    std::map<std::string, std::int64_t> totals;  // percent, by cluster
    for (const auto& [subject, weight, cluster] : mapping.destinations) {
      check_subject(subject, issues);
      const std::string name = "Mapping " + base::in_quotes(mapping.subject);
      if (weight > 100) {
        issues.error(name + " has a weight " + std::to_string(weight) + " that exceeds 100");
      }
      totals[cluster] += weight;
      if (!cluster.empty() && totals[cluster] > 100) {
        issues.error(name + " in cluster " + base::in_quotes(cluster) +
                     " exceeds 100% among all of it's weighted to mappings");
      }
    }
    if (totals[""] > 100) {
      issues.error("Mapping " + base::in_quotes(mapping.subject) +
                   " exceeds 100% among all of it's weighted to mappings");
    }
  }
}

void check_authorization(const ClaimedAuthorization& authorization, Issues& issues) {
  const auto& [users, accounts, xkey] = authorization;
  if (!accounts.empty() && users.empty()) {
    issues.error("External authorization cannot have accounts without users specified");
  }
  for (const std::string& user : users) {
    if (!nats::is_nkey(user, nats::NkeyKind::user)) {
      issues.error("AuthUser " + base::in_quotes(user) + " is not a valid user public key");
    }
  }
  for (const std::string& name : accounts) {
    if (name == "*" && accounts.size() > 1) {
      issues.error("AllowedAccounts can only be a list of accounts or \"*\"");
    } else if (name != "*" && !nats::is_nkey(name, nats::NkeyKind::account)) {
      issues.error("Account " + base::in_quotes(name) + " is not a valid account public key");
    }
  }
  if (!xkey.empty() && !nats::is_nkey(xkey, nats::NkeyKind::curve)) {
    issues.error("XKey " + base::in_quotes(xkey) + " is not a valid public xkey");
  }
}

void check_signing_keys(const AccountClaims& account, Issues& issues) {
  for (const auto& [key, signing] : account.signing_keys) {
    if (nats::is_nkey(key, nats::NkeyKind::account)) continue;
    issues.error(signing.scope ? key + " is not an account public key"
                               : base::in_quotes(key) + " is not a valid account signing key");
  }
}

void check_import_export_limits(const AccountClaims& account, Issues& issues) {
  const ClaimedLimits& limits = account.limits;
  const auto imports = static_cast<std::int64_t>(account.imports.size());
  const auto exports = static_cast<std::int64_t>(account.exports.size());
  const std::string many_imports = "the account contains more imports than allowed by the operator";
  if (limits != ClaimedLimits{} && limits.imports >= 0 && imports > limits.imports) {
    issues.error(many_imports);
  }
  if (limits.imports != kNoLimit && imports > limits.imports) issues.error(many_imports);

  if (limits.exports == kNoLimit) return;
  if (exports > limits.exports) {
    issues.error("the account contains more exports than allowed by the operator");
  }
  if (limits.wildcard_exports) return;
  for (const ClaimedExport& claimed_export : account.exports) {
    if (has_wildcard(claimed_export.subject)) {
      issues.error("the account contains wildcard exports that are not allowed by the operator");
    }
  }
}

}  // namespace

bool ClaimedAuthorization::may_assign_to(const std::string& account) const {
  return std::any_of(accounts.begin(), accounts.end(), [&](const std::string& name) {
    return name == "*" || name == account;
  });
}

bool AccountClaims::revokes(const std::string& user, std::int64_t issued) const {
  for (const std::string& key : {user, std::string("*")}) {
    const auto found = revocations.find(key);
    if (found != revocations.end() && found->second >= issued) return true;
  }
  return false;
}

base::Result<AccountClaims> decode_account(std::string_view token) {
  AccountClaims account;
  account.claims = TRY(decode_token(token));
  if (account.claims.kind != ClaimKind::account) {
    return base::Error(base::ErrorCode::invalid, "not account claim");
  }

  JsonReader in(account.claims.body);
  in.with("nats", [&](JsonReader& nats) {
    nats.each("imports", [&](JsonReader& item) { read_import(item, account); })
        .each("exports", [&](JsonReader& item) { read_export(item, account); })
        .with("limits", [&](JsonReader& limits) { read_limits(limits, account.limits); });
    read_signing_keys(nats, account);
    account.revocations = read_revocations(nats);
    if (account.claims.version == 1) return;
    read_mappings(nats, account);
    nats.with("default_permissions",
              [&](JsonReader& rules) { read_permissions(rules, account.default_permissions); })
        .with("trace",
              [&](JsonReader& trace) {
                trace.get("dest", account.trace_subject).get("sampling", account.trace_percent);
              })
        .with("authorization",
              [&](JsonReader& rules) { read_authorization(rules, account.authorization); });
  });
  TRY(in.done());
  return account;
}

Issues check(const AccountClaims& account, std::int64_t now) {
  Issues issues;
  check_times(account.claims, now, issues);
  check_imports(account, issues);
  check_exports(account, issues);
  check_permissions(account.default_permissions, issues);
  check_mappings(account, issues);
  check_authorization(account.authorization, issues);
  check_import_export_limits(account, issues);
  check_signing_keys(account, issues);
  const bool self_signed = nats::is_nkey(account.claims.issuer, nats::NkeyKind::account);
  if (self_signed && account.limits != ClaimedLimits{}) {
    issues.warn("self-signed account JWTs shouldn't contain operator limits");
  }
  return issues;
}

}  // namespace broker
