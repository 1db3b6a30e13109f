// SPDX-License-Identifier: Apache-2.0

// authorization { auth_callout { issuer, account, auth_users, xkey, allowed_accounts } }
#include "base/text.h"
#include "broker/server/account_options.h"
#include "nats/nkey.h"

namespace broker {
namespace {

using nats::ConfigField;
using nats::ConfigValue;
using nats::NkeyKind;
using Kind = ConfigValue::Kind;

// Accepts a list only, not a single string.
void read_names(const ConfigField& field,
                const std::string& what,
                std::vector<std::string>& names,
                ConfigReport& report) {
  if (!field.value.is(Kind::list)) {
    return report.error(field.value, "Expected " + what + " field to be an array, got *conf.token");
  }
  if (const auto texts = report.texts(field)) names = *texts;
}

void read_key(const ConfigField& field,
              NkeyKind kind,
              const std::string& expected,
              std::string& key,
              ConfigReport& report) {
  const auto value = report.text(field);
  if (!value) return;
  key = *value;
  if (!nats::is_nkey(key, kind))
    report.error(field.value, "Expected callout " + expected + ", got " + base::in_quotes(key));
}

}  // namespace

// Stops at the first invalid value, but not at unknown keys.
// Source: nats-server server/opts.go (parseAuthCallout)
std::optional<CalloutRules> read_callout(const ConfigField& block, ConfigReport& report) {
  if (!block.value.is(Kind::map)) {
    report.error(
        block.value,
        "Expected authorization callout to be a map/struct, got " + go_value_text(block.value));
    return std::nullopt;
  }

  CalloutRules callout;
  const ConfigValue* last = &block.value;
  for (const ConfigField& field : block.value.fields()) {
    const std::size_t error_count = report.errors.size();
    const std::string key = base::lower(field.key);
    last = &field.value;
    if (key == "issuer") {
      read_key(field,
               NkeyKind::account,
               "user to be a valid public account nkey",
               callout.issuer,
               report);
    } else if (key == "account" || key == "acc") {
      if (const auto value = report.text(field)) callout.account = *value;
    } else if (key == "auth_users" || key == "users") {
      read_names(field, "auth_users", callout.users, report);
    } else if (key == "xkey" || key == "key") {
      read_key(field, NkeyKind::curve, "xkey to be a valid public xkey", callout.xkey, report);
    } else if (key == "allowed_accounts") {  // since 2.11
      read_names(field, "allowed accounts", callout.allowed_accounts, report);
    } else {
      if (!field.used_as_variable) {
        report.error(
            field.value,
            "Unknown field " + base::in_quotes(field.key) + " parsing authorization callout");
      }
      continue;
    }
    if (report.errors.size() > error_count) return std::nullopt;
  }

  if (callout.account.empty()) callout.account = nats::kGlobalAccount;
  if (callout.issuer.empty()) {
    report.error(*last, "Authorization callouts require an issuer to be specified");
  } else if (callout.users.empty()) {
    report.error(*last, "Authorization callouts require authorized users to be specified");
  }
  return callout;
}

}  // namespace broker
