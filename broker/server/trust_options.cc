// SPDX-License-Identifier: Apache-2.0
#include "broker/server/trust_options.h"

#include "base/files.h"
#include "base/text.h"
#include "broker/claims/account_claims.h"
#include "nats/nkey.h"

#include <filesystem>
#include <regex>

#include <unistd.h>

namespace broker {
namespace {

using nats::ConfigField;
using nats::ConfigValue;
using Kind = ConfigValue::Kind;

// All JWTs start with '{"', which is "eyJ" in base64.
constexpr std::string_view kTokenBegin = "eyJ";

base::Result<TrustedOperator> read_operator(const std::string& file_or_token) {
  std::error_code failed;
  if (std::filesystem::is_directory(file_or_token, failed)) {
    return base::Error(base::ErrorCode::not_found, "read " + file_or_token + ": is a directory");
  }
  auto text = base::read_file(file_or_token);
  if (!text && !file_or_token.starts_with(kTokenBegin)) {
    return base::Error(base::ErrorCode::not_found,
                       "open " + file_or_token + ": no such file or directory");
  }
  TrustedOperator result;
  result.token = extract_jwt(text ? *text : file_or_token);
  result.claims = TRY(decode_operator(result.token));
  return result;
}

// Stops at the first element that is not a string. The error contains nats-server's internal type
// names.
std::vector<std::string> read_operator_entries(const ConfigField& field, ConfigReport& report) {
  if (field.value.is(Kind::text)) return {field.value.as_text()};
  const std::string unsupported = "error parsing operators: unsupported type ";
  std::vector<std::string> entries;
  if (!field.value.is(Kind::list)) report.error(field.value, unsupported + go_type(field.value));
  for (const ConfigValue& item : field.value.items()) {
    if (item.is(Kind::text)) {
      entries.push_back(item.as_text());
    } else {
      report.error(field.value, unsupported + "*conf.token where string is expected");
    }
  }
  return entries;
}

constexpr char kExpectedResolver[] =
    "error parsing account resolver, should be MEM or  URL(\"url\") or a map containing dir and "
    "type state=[FULL|CACHE])";

void read_resolver_text(const ConfigField& field, TrustOptions& trust, ConfigReport& report) {
  static const std::regex memory("MEM", std::regex::icase);
  static const std::regex url(R"re(URL(?:\(\s*"?([^\s"]*?)"?\s*\))?)re", std::regex::icase);
  const std::string& text = field.value.as_text();
  ResolverSettings settings;
  std::smatch parts;
  trust.resolver.reset();
  if (std::regex_search(text, memory)) {
    trust.resolver = settings;
  } else if (std::regex_search(text, parts, url)) {
    settings.kind = ResolverSettings::Kind::url;
    settings.url = parts[1];
    if (!settings.url.ends_with('/')) settings.url += '/';
    trust.resolver = settings;
  } else {
    report.error(field.value, kExpectedResolver);
  }
}

struct DirectoryBlock {
  ResolverSettings settings;
  std::string type;
  bool has_hard_delete = false;
};

DirectoryBlock read_resolver_fields(const ConfigField& field, ConfigReport& report) {
  DirectoryBlock block;
  ResolverSettings& settings = block.settings;
  for (const ConfigField& inner : field.value.fields()) {
    const std::string& key = inner.key;
    const auto read_duration = [&](base::nanoseconds& duration_out) {
      const auto text = report.text(inner);
      if (!text) return;
      const auto duration = base::parse_duration(*text);
      duration ? void(duration_out = *duration)
               : report.error(field.value, "time: invalid duration \"" + *text + "\"");
    };

    if (key == "dir") {
      settings.directory = report.text(inner).value_or("");
    } else if (key == "type") {
      block.type = base::lower(report.text(inner).value_or(""));
    } else if (key == "allow_delete") {
      settings.allow_delete = report.boolean(inner).value_or(false);
    } else if (key == "hard_delete") {
      settings.hard_delete = report.boolean(inner).value_or(false);
      block.has_hard_delete = true;
    } else if (key == "limit") {
      settings.limit = report.integer(inner).value_or(0);
    } else if (key == "ttl") {
      read_duration(settings.ttl);
    } else if (key == "interval") {
      read_duration(settings.interval);
    } else if (key == "timeout") {
      read_duration(settings.timeout);
    }
  }
  return block;
}

void check_directory(const ConfigField& field, const std::string& directory, ConfigReport& report) {
  if (directory.empty()) {
    report.error(field.value, "dir has no value and needs to point to a directory");
    report.error(field.value, "mkdir : no such file or directory");
    return;
  }
  std::error_code failed;
  const auto status = std::filesystem::status(directory, failed);
  const bool exists = !failed && std::filesystem::exists(status);
  const bool is_directory = std::filesystem::is_directory(status);
  if (exists && (!is_directory || access(directory.c_str(), W_OK) != 0)) {
    report.error(field.value, "dir needs to point to an accessible directory");
  }
  if (exists && !is_directory) {
    report.error(field.value, "mkdir " + directory + ": not a directory");
  }
}

void read_resolver_block(const ConfigField& field, TrustOptions& trust, ConfigReport& report) {
  const std::size_t errors = report.errors.size();
  DirectoryBlock block = read_resolver_fields(field, report);
  ResolverSettings& settings = block.settings;
  if (report.errors.size() != errors) return;

  trust.resolver.reset();
  if (block.type == "cache") {
    check_directory(field, settings.directory, report);
    if (settings.interval.count() != 0) report.error(field.value, "CACHE does not accept sync");
    if (settings.allow_delete) report.error(field.value, "CACHE does not accept allow_delete");
    if (block.has_hard_delete) report.error(field.value, "CACHE does not accept hard_delete");
    settings.kind = ResolverSettings::Kind::cache;
  } else if (block.type == "full") {
    check_directory(field, settings.directory, report);
    if (settings.ttl.count() != 0) report.error(field.value, "FULL does not accept ttl");
    if (block.has_hard_delete && !settings.allow_delete) {
      report.error(field.value, "hard_delete has no effect without delete");
    }
    settings.kind = ResolverSettings::Kind::full;
  } else if (block.type != "mem" && block.type != "memory") {
    return report.error(field.value, kExpectedResolver);
  }

  if (settings.timeout.count() <= 0) {
    return report.error(
        field.value,
        "Fetch timeout " + base::format_go_duration(settings.timeout) + " is too smal");
  }
  trust.resolver = std::move(settings);
}

}  // namespace

void read_operators(const ConfigField& field, TrustOptions& trust, ConfigReport& report) {
  const auto entries = read_operator_entries(field, report);
  trust.operators.clear();
  for (const std::string& entry : entries) {
    auto read = read_operator(entry);
    if (read) {
      trust.operators.push_back(*std::move(read));
    } else {
      report.error(field.value, "error parsing operator JWT: " + read.error().what);
    }
  }
}

void read_trusted_keys(const ConfigField& field, TrustOptions& trust, ConfigReport& report) {
  trust.keys = report.string_array(field, "trusted");
  for (const std::string& key : trust.keys) {
    if (nats::is_nkey(key, nats::NkeyKind::root)) continue;
    report.error(field.value,
                 "trust key \"" + key + "\" required to be a valid public operator nkey");
  }
}

void read_resolver(const ConfigField& field, TrustOptions& trust, ConfigReport& report) {
  if (field.value.is(Kind::text)) return read_resolver_text(field, trust, report);
  if (field.value.is(Kind::map)) return read_resolver_block(field, trust, report);
  report.error(field.value, "error parsing operator resolver, wrong type " + go_type(field.value));
}

void read_preload(const ConfigField& field, TrustOptions& trust, ConfigReport& report) {
  if (!field.value.is(Kind::map)) {
    report.error(field.value, "preload should be a map of account_public_key:account_jwt");
    return;
  }
  trust.preload.clear();
  for (const ConfigField& entry : field.value.fields()) {
    if (!entry.value.is(Kind::text)) {
      report.error(entry.value, "preload map value should be a string JWT");
    } else if (!decode_account(entry.value.as_text())) {
      report.error(entry.value, "invalid account JWT");
    } else {
      trust.preload[entry.key] = entry.value.as_text();
    }
  }
}

void read_pinned_accounts(const ConfigField& field, TrustOptions& trust, ConfigReport& report) {
  trust.pinned_accounts = report.string_array(field, "resolver_pinned_accounts");
}

void complete_trust(TrustOptions& trust, std::string& system_account) {
  if (trust.operators.size() != 1) return;
  const OperatorClaims& claims = trust.operators.front().claims;
  if (!trust.resolver) {
    ResolverSettings settings;
    settings.kind = ResolverSettings::Kind::url;
    settings.url = claims.account_server_url + "/accounts/";
    trust.resolver = std::move(settings);
  }
  if (system_account.empty()) system_account = claims.system_account;
}

OperatorRules operator_rules(const TrustOptions& trust, const std::string& system_account) {
  OperatorRules rules;
  rules.trusted_keys = trust.keys;
  for (const TrustedOperator& one : trust.operators) {
    const auto keys = one.claims.trusted_keys();
    rules.trusted_keys.insert(rules.trusted_keys.end(), keys.begin(), keys.end());
    const auto& signing = one.claims.signing_keys;
    if (one.claims.strict) {
      rules.strict_keys.insert(rules.strict_keys.end(), signing.begin(), signing.end());
    }
  }
  rules.default_sentinel = trust.default_sentinel;
  rules.pinned_accounts = trust.pinned_accounts;
  if (!trust.pinned_accounts.empty() && !system_account.empty()) {
    rules.pinned_accounts.push_back(system_account);
  }
  return rules;
}

}  // namespace broker
