// SPDX-License-Identifier: Apache-2.0
#include "broker/server/account_options.h"

#include "base/text.h"
#include "broker/accounts/sharing_check.h"
#include "broker/server/options_reader.h"
#include "broker/server/unsupported_options.h"
#include "broker/subjects/subject.h"
#include "nats/nkey.h"

#include <algorithm>
#include <set>

namespace broker {
namespace {

using nats::ConfigField;
using nats::ConfigValue;
using Kind = ConfigValue::Kind;

// Returns the account with this name; creates it if necessary.
AccountRules& find_or_add_account(const std::string& name, std::vector<AccountRules>& accounts) {
  const auto found = std::find_if(accounts.begin(), accounts.end(), [&](const AccountRules& each) {
    return each.name == name;
  });
  if (found != accounts.end()) return *found;
  return accounts.emplace_back(AccountRules{.name = name});
}

bool reject_reserved_account(const std::string& name, const ConfigValue& at, ConfigReport& report) {
  if (name != nats::kGlobalAccount) return false;
  report.error(at, "\"" + name + "\" is a Reserved Account");
  return true;
}

void check_account_key(const ConfigField& field, ConfigReport& report) {
  const auto key = report.text(field);
  if (!key || nats::is_nkey(*key, nats::NkeyKind::account)) return;
  report.error(field.value, "Not a valid public nkey for an account: \"" + *key + "\"");
}

// The user and token of the authorization block belong to no account.
void check_single_user(const ConfigField& users, const Options& options, ConfigReport& report) {
  if (!options.auth.user.empty()) {
    report.error(users.value, "Can not have a single user/pass and accounts");
  } else if (!options.auth.token.empty()) {
    report.error(users.value, "Can not have a token and accounts");
  }
}

void read_trace_subject(const ConfigField& field, TraceRules& trace, ConfigReport& report) {
  if (!field.value.is(Kind::text)) {
    report.error(
        field.value,
        "Field " + base::in_quotes(field.key) + " should be a string, got " + go_type(field.value));
  } else if (!is_literal_subject(field.value.as_text())) {
    report.error(field.value,
                 "Trace destination " + base::in_quotes(field.value.as_text()) + " is not valid");
  } else {
    trace.subject = field.value.as_text();
  }
}

// Reads the sampling percentage of message traces: 50 or "50%".
void read_trace_sampling(const ConfigField& field, TraceRules& trace, ConfigReport& report) {
  const ConfigValue& value = field.value;
  if (!value.is(Kind::integer) && !value.is(Kind::text)) {
    report.error(value,
                 "Trace destination sampling field " + base::in_quotes(field.key) +
                     " should be an integer or a percentage, got " + go_type(value));
    return;
  }

  std::string text = value.is(Kind::text) ? value.as_text() : std::to_string(value.as_integer());
  if (text.ends_with('%')) text.pop_back();
  const auto percent = base::parse_int(text);
  if (!percent) {
    report.error(value,
                 "Invalid trace destination sampling value " + base::in_quotes(value.as_text()));
  } else if (*percent <= 0 || *percent > 100) {
    report.error(value,
                 "Ttrace destination sampling value " + text + " is invalid, needs to be [1..100]");
  } else {
    trace.percent = static_cast<int>(*percent);
  }
}

// Source: nats-server server/opts.go (parseAccountMsgTrace)
void read_message_trace(const ConfigField& block, TraceRules& trace, ConfigReport& report) {
  if (block.value.is(Kind::text)) return read_trace_subject(block, trace, report);
  if (!block.value.is(Kind::map)) {
    report.error(block.value,
                 "Expected account message trace " + base::in_quotes(block.key) +
                     " to be a string or a map/struct, got " + go_type(block.value));
    return;
  }

  for (const ConfigField& field : block.value.fields()) {
    const std::string key = base::lower(field.key);
    if (key == "dest") {
      read_trace_subject(field, trace, report);
    } else if (key == "sampling") {
      read_trace_sampling(field, trace, report);
    } else if (!field.used_as_variable) {
      report.error(field.value,
                   "Unknown field " + base::in_quotes(field.key) +
                       " parsing account message trace map/struct " + base::in_quotes(block.key));
    }
  }
}

void read_account(const ConfigField& block, Options& options, ConfigReport& report) {
  AccountRules& account = find_or_add_account(block.key, options.accounts);
  std::vector<User> users;
  const ConfigField* users_field = &block;
  std::optional<PermissionRules> defaults;
  for (const ConfigField& field : block.value.fields()) {
    const std::string key = base::lower(field.key);
    if (key == "users") {
      read_users(field, block.key, users, report);
      users_field = &field;
    } else if (key == "default_permissions") {
      defaults = read_permissions(field, report);
    } else if (key == "exports") {
      read_exports(field, account, report);
    } else if (key == "imports") {
      read_imports(field, account, report);
    } else if (key == "mappings" || key == "maps") {
      read_mappings(field, account, report);
    } else if (key == "limits") {
      read_account_limits(field, account, report);
    } else if (key == "nkey") {
      check_account_key(field, report);
    } else if (key == "jetstream") {
      account.jetstream = check_account_jetstream(field, report);
    } else if (key == "msg_trace" || key == "trace_dest") {
      read_message_trace(field, account.trace, report);
    } else {
      report.unknown(field);
    }
  }

  if (!users.empty()) check_single_user(*users_field, options, report);
  apply_default_permissions(users, defaults);
  add_users(users, *users_field, options, report);
}

void read_account_names(const ConfigField& block, Options& options, ConfigReport& report) {
  std::set<std::string> seen;
  for (const ConfigValue& item : block.value.items()) {
    if (!item.is(Kind::text)) {
      report.error(item, "interface conversion: interface {} is " + go_type(item) + ", not string");
      continue;
    }
    const std::string& name = item.as_text();
    if (reject_reserved_account(name, item, report)) continue;
    if (!seen.insert(name).second) {
      report.error(item, "Duplicate Account Entry: " + name);
      continue;
    }
    find_or_add_account(name, options.accounts);
  }
}

}  // namespace

void apply_accounts(const ConfigField& block, Options& options, ConfigReport& report) {
  if (block.value.is(Kind::list)) return read_account_names(block, options, report);
  for (const ConfigField& account : block.value.fields()) {
    if (account.used_as_variable) continue;
    if (!account.value.is(Kind::map)) {
      report.error(account.value, "Expected map entries for accounts");
    } else if (!reject_reserved_account(account.key, account.value, report)) {
      read_account(account, options, report);
    }
  }
  // An error in one account could cause further errors in others.
  if (!report.errors.empty()) return;
  for (const std::string& error : check_sharing(options.accounts, !options.no_system_account))
    report.error(block.value, error);
}

// Mappings at the top level belong to the global account.
void apply_mappings(const ConfigField& block, Options& options, ConfigReport& report) {
  read_mappings(
      block, find_or_add_account(std::string(nats::kGlobalAccount), options.accounts), report);
}

std::vector<AccountRules> account_rules(const Options& options) {
  std::vector<AccountRules> rules = options.accounts;
  const std::string& system =
      options.system_account.empty() ? nats::kSystemAccount : options.system_account;
  const bool is_standalone = !options.cluster.enabled() && !options.gateway.enabled();
  const bool has_only_default_accounts =
      options.has_system_account() && std::all_of(rules.begin(), rules.end(), [&](const auto& one) {
        return one.name == nats::kGlobalAccount || one.name == system;
      });
  if (is_standalone || !has_only_default_accounts) return rules;
  find_or_add_account(std::string(nats::kGlobalAccount), rules).jetstream = true;
  return rules;
}

}  // namespace broker
