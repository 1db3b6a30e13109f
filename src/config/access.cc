// SPDX-License-Identifier: Apache-2.0
#include "config/access.h"

#include "base/text.h"
#include "config/config_editor.h"
#include "config/key_paths.h"
#include "nats/config_writer.h"
#include "nats/protocol.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <map>
#include <string_view>
#include <utility>

namespace config {

using nats::ConfigValue;

namespace {

// The top-level keys that define authentication and authorization.
constexpr auto kAccessKeys = std::to_array<std::string_view>({"accounts",
                                                              "allow_non_tls",
                                                              "authorization",
                                                              "default_sentinel",
                                                              "no_auth_user",
                                                              "operator",
                                                              "proxies",
                                                              "resolver",
                                                              "resolver_pinned_accounts",
                                                              "resolver_preload",
                                                              "system_account",
                                                              "tls",
                                                              "trusted_keys"});

// Keys nested in kAccessKeys that may differ between servers.
constexpr auto kIgnoredKeys = std::to_array<std::string_view>({"timeout",
                                                               "cert_file",
                                                               "key_file",
                                                               "ca_file",
                                                               "jetstream",
                                                               "cipher_suites",
                                                               "curve_preferences"});

// Keys whose value may be a list or a single element.
constexpr auto kListKeys = std::to_array<std::string_view>(
    {"allow", "deny", "publish", "subscribe", "operator", "trusted_keys"});

std::string sort_key(const ConfigValue& value) {
  auto map = ConfigValue::map();
  map.set("value", value);
  return nats::write_config(map);
}

// Normalizes the value of `key` for comparison: sorts keys and lists, wraps a single subject in a
// list, and moves bare subjects under `allow`.
ConfigValue normalize_for_comparison(ConfigValue value, const std::string& key = {}) {
  if (value.is(ConfigValue::Kind::map)) {
    std::map<std::string, ConfigValue> fields;
    for (const auto& field : value.fields()) {
      const auto name = base::lower(field.key);
      const bool is_variable = key == "accounts" && field.used_as_variable;
      const bool is_local = key == "resolver" && (name == "dir" || name == "interval");
      if (!is_variable && !is_local && !std::ranges::contains(kIgnoredKeys, name))
        fields[name] = normalize_for_comparison(field.value, name);
    }
    auto map = ConfigValue::map();
    for (auto& [name, inner] : fields)
      map.set(name, std::move(inner));
    return map;
  }

  if (is_bcrypt_hash(value.as_text())) return ConfigValue::text("bcrypt");
  if (value.is(ConfigValue::Kind::text) && std::ranges::contains(kListKeys, key))
    value = ConfigValue::list({value});
  for (auto& item : value.items())
    item = normalize_for_comparison(item);
  std::ranges::sort(value.items(), {}, sort_key);

  if (key != "publish" && key != "subscribe") return value;
  auto allowed = ConfigValue::map();
  allowed.set("allow", std::move(value));
  return allowed;
}

using NamedValues = std::map<std::string, ConfigValue>;

NamedValues access_settings(const ServerConfig& config) {
  NamedValues settings;
  for (const auto key : kAccessKeys) {
    if (const auto* value = config.tree().find(key))
      settings.emplace(key, normalize_for_comparison(*value, std::string(key)));
  }
  // A resolver with a directory uses the accounts stored there. Preloading only initializes it.
  if (value_at(config.tree(), "resolver").is(ConfigValue::Kind::map))
    settings.erase("resolver_preload");
  return settings;
}

// Collects the users of an `authorization` or `accounts` block.
NamedValues users_by_label(const ConfigValue& block) {
  NamedValues users;
  for (const auto& user : value_at(block, "users").items())
    users["user '" + text_at(user, "user", text_at(user, "nkey")) + "'"] = user;
  for (const auto& account : block.fields())
    users.merge(users_by_label(account.value));
  return users;
}

// `describe` returns the differences of two unequal values with the same name.
template <class Describe>
std::vector<std::string> diff_named_values(const NamedValues& a,
                                           const NamedValues& b,
                                           Describe describe) {
  std::vector<std::string> found;
  for (const auto& [name, value] : a) {
    if (!b.contains(name)) {
      found.push_back(name + " is missing");
    } else if (b.at(name) != value) {
      std::ranges::move(describe(name, value, b.at(name)), std::back_inserter(found));
    }
  }
  for (const auto& [name, value] : b) {
    if (!a.contains(name)) found.push_back(name + " is unexpected");
  }
  return found;
}

std::vector<std::string> describe_user(const std::string& name,
                                       const ConfigValue& a,
                                       const ConfigValue& b) {
  const bool has_same_permissions = value_at(a, "permissions") == value_at(b, "permissions");
  return {name +
          (has_same_permissions ? " has a different password" : " has different permissions")};
}

std::vector<std::string> describe_setting(const std::string& key,
                                          const ConfigValue& a,
                                          const ConfigValue& b) {
  auto details = diff_named_values(users_by_label(a), users_by_label(b), describe_user);
  if (value_at(a, "auth_callout") != value_at(b, "auth_callout"))
    details.emplace_back("auth_callout differs");
  if (value_at(a, "token") != value_at(b, "token"))
    details.emplace_back("the client token differs");
  if (details.empty()) details.push_back(key + " differs");
  return details;
}

// Returns whether the server generated this user for clients without credentials. Source:
// nats-server server/auth.go, sysAccOnlyNoAuthUser.
bool is_generated_user(const std::string& user) {
  return user.size() == 13 && user.starts_with("nats-");
}

}  // namespace

std::vector<std::string> access_differences(const ServerConfig& a, const ServerConfig& b) {
  return diff_named_values(access_settings(a), access_settings(b), describe_setting);
}

std::string access_text(const ServerConfig& config) {
  auto settings = ConfigValue::list({});
  for (const auto key : kAccessKeys)
    settings.items().push_back(value_at(config.tree(), std::string(key)));
  for (const auto* key : {"leafnodes", "mqtt", "websocket"})
    settings.items().push_back(value_at(config.tree(), key));
  return sort_key(settings);
}

std::vector<std::string> protected_by_secrets(const ServerConfig& config) {
  constexpr std::pair<const char*, const char*> kBlocks[] = {
      {"authorization", "client authentication"},
      {"accounts", "client authentication"},
      {"websocket", "WebSocket authentication"},
      {"mqtt", "MQTT authentication"},
      {"cluster", "routes"},
      {"gateway", "gateways"},
      {"leafnodes", "leaf nodes"},
      {"jetstream", "stored streams"}};

  auto redacted = config;
  ConfigEditor(redacted).remove_secrets();
  std::vector<std::string> found;
  for (const auto& [key, what] : kBlocks) {
    const bool has_secret = value_at(config.tree(), key) != value_at(redacted.tree(), key);
    if (has_secret && !std::ranges::contains(found, what)) found.emplace_back(what);
  }
  return found;
}

bool uses_client_auth(const nats::ConnInfo& client, const ServerConfig& config) {
  if (!client.kind.empty() && client.kind != "Client") return false;
  // An MQTT client may also use the WebSocket listener.
  if (client.type == "websocket" || client.type == "mqtt") {
    for (const auto& block : {client.type, std::string("websocket")}) {
      for (const auto* key : {".authorization", ".no_auth_user", ".tls.verify_and_map"}) {
        if (has_key(config.tree(), block + key)) return false;
      }
    }
  }
  return !client.authorized_user.empty() || !client.lang.empty() || !client.name.empty() ||
         client.subscriptions > 0 || client.in_msgs > 0;
}

std::optional<std::string> next_account(const nats::ConnInfo& client,
                                        const AuthSettings& auth_settings) {
  if (!auth_settings.needed) return nats::kGlobalAccount;
  if (client.authorized_user.empty() || is_generated_user(client.authorized_user))
    return auth_settings.anonymous;
  const auto user = auth_settings.accounts.find(client.authorized_user);
  if (user != auth_settings.accounts.end()) return user->second;
  return std::nullopt;
}

bool is_open(const ServerConfig& config) {
  const auto auth_settings = config.client_auth();
  if (!auth_settings || !auth_settings->anonymous || config.has_no_auth_user()) return false;
  return !auth_settings->needed || (config.accounts() == std::vector{config.system_account()} &&
                                    !has_key(config.tree(), "authorization"));
}

}  // namespace config
