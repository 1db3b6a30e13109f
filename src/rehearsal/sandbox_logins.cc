// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/sandbox_logins.h"

#include "base/files.h"
#include "nats/nkey.h"
#include "nats/protocol.h"

#include <fmt/format.h>

namespace rehearsal {

namespace {

using base::Result;
using nats::ConfigValue;

// Returns a user that may do everything in its account, whatever the default permissions are.
ConfigValue make_user(const std::string& name, const std::string& password) {
  auto permissions = ConfigValue::map();
  permissions.set("publish", ConfigValue::text(">"));
  permissions.set("subscribe", ConfigValue::text(">"));
  auto user = ConfigValue::map();
  user.set("user", ConfigValue::text(name));
  user.set("password", ConfigValue::text(password));
  user.set("permissions", std::move(permissions));
  return user;
}

ConfigValue* block(ConfigValue& map, const char* key, ConfigValue otherwise) {
  auto* found = map.find(key);
  return found ? found : &map.set(key, std::move(otherwise)).value;
}

// Replaces a single login of the authorization block by a list of users, which can be extended. A
// token cannot be combined with users and is removed.
ConfigValue* users_of_block(ConfigValue& login) {
  if (auto* users = login.find("users")) return users;
  auto user = ConfigValue::map();
  for (const auto& [key, other] : {std::pair("user", "username"), std::pair("password", "pass")}) {
    const auto* value = login.find(key) ? login.find(key) : login.find(other);
    if (value) user.set(key, ConfigValue(*value));
  }
  for (const auto* key : {"user", "username", "password", "pass", "token"})
    login.remove(key);
  std::vector<ConfigValue> users;
  if (user.find("user")) users.push_back(std::move(user));
  return &login.set("users", ConfigValue::list(std::move(users))).value;
}

// Returns the users of an account; nullptr if its clients need no login or log in by JWT.
ConfigValue* users_of(ConfigValue& config, const std::string& account) {
  auto* accounts = config.find("accounts");
  if (accounts) {
    for (auto& field : accounts->fields()) {
      if (field.key == account) return block(field.value, "users", ConfigValue::list());
    }
  }
  if (account != nats::kGlobalAccount) return nullptr;
  auto* login = config.find("authorization");
  if (!login && !accounts) return nullptr;
  return users_of_block(*block(config, "authorization", ConfigValue::map()));
}

// An authorization service answers for all users but these.
void exempt_from_callout(ConfigValue& config, const std::string& user) {
  auto* login = config.find("authorization");
  auto* callout = login ? login->find("auth_callout") : nullptr;
  auto* users = callout ? callout->find("auth_users") : nullptr;
  if (users) users->items().push_back(ConfigValue::text(user));
}

}  // namespace

OwnAccounts own_accounts(const ConfigValue& config) {
  OwnAccounts own{.clients = nats::kGlobalAccount, .system = "$SYS"};
  for (const auto* key : {"system_account", "system"}) {
    if (const auto* system = config.find(key)) own.system = system->as_text();
  }
  const auto* login = config.find("authorization");
  if (login && login->find("users")) return own;
  const auto* jwts = config.find("resolver_preload");
  const auto* accounts = jwts ? jwts : config.find("accounts");
  if (!accounts) return own;
  for (const auto& account : accounts->fields()) {
    if (account.key == own.system || (!jwts && !account.value.find("users"))) continue;
    own.clients = account.key;
    break;
  }
  return own;
}

Result<std::map<std::string, plan::Auth>> add_users(std::vector<SandboxServer>& servers,
                                                    const std::set<std::string>& accounts,
                                                    const std::filesystem::path& directory) {
  const auto password = nats::make_nkey(nats::NkeyKind::user).seed;
  const auto file = directory / "password";
  TRY(base::write_file(file, password, base::FileMode::secret));
  std::map<std::string, plan::Auth> logins;
  for (const auto& account : accounts) {
    const auto name = account == nats::kGlobalAccount ? "natsctl" : "natsctl-" + account;
    auto& auth = logins[account];  // stays empty if the servers require no login
    for (auto& server : servers) {
      auto* users = users_of(server.original_config, account);
      if (!users) continue;
      users->items().push_back(make_user(name, password));
      exempt_from_callout(server.original_config, name);
      auth = {.user = name, .password = {.file = file}};
    }
  }
  return logins;
}

}  // namespace rehearsal
