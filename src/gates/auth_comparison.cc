// SPDX-License-Identifier: Apache-2.0
#include "gates/auth_comparison.h"

#include "base/contains.h"
#include "base/text.h"
#include "cluster/temp_node_access.h"
#include "config/server_config.h"
#include "gates/evaluation.h"
#include "nats/config_writer.h"

#include <array>
#include <map>
#include <set>

namespace gates {

namespace {

using nats::ConfigValue;

constexpr std::string_view kCallout = "auth_callout";
constexpr std::string_view kAccounts = "accounts";

// Alternative names of the same key. Source: nats-server server/opts.go.
constexpr auto kKeyAliases = std::to_array<std::pair<std::string_view, std::string_view>>({
    {"auth_hook", "auth_callout"},
    {"username", "user"},
    {"pass", "password"},
    {"permission", "permissions"},
    {"default_permission", "default_permissions"},
    {"pub", "publish"},
    {"import", "publish"},
    {"sub", "subscribe"},
    {"export", "subscribe"},
    {"publish_allow_responses", "allow_responses"},
    {"connection_types", "allowed_connection_types"},
    {"clients", "allowed_connection_types"},
    {"max_conn", "max_connections"},
    {"max_subs", "max_subscriptions"},
    {"max_pay", "max_payload"},
});

// Alternative names in an auth_callout block. Source: nats-server server/opts.go
// (parseAuthCallout).
constexpr auto kCalloutAliases = std::to_array<std::pair<std::string_view, std::string_view>>({
    {"acc", "account"},
    {"users", "auth_users"},
    {"key", "xkey"},
});

// Top-level keys that define authentication and authorization.
constexpr auto kTopLevelAliases = std::to_array<std::pair<std::string_view, std::string_view>>({
    {"account_resolver", "resolver"},
    {"accounts_resolver", "resolver"},
    {"operators", "operator"},
    {"root", "operator"},
    {"roots", "operator"},
    {"root_operator", "operator"},
    {"root_operators", "operator"},
    {"system", "system_account"},
    {"trusted", "trusted_keys"},
});

// Keys that are specific to a host, or timeouts: irrelevant for authorization.
constexpr auto kIgnoredKeys = std::to_array<std::string_view>({"timeout",
                                                               "cert_file",
                                                               "key_file",
                                                               "ca_file",
                                                               "jetstream",
                                                               "cipher_suites",
                                                               "curve_preferences"});

template <class Aliases>
std::string canonical_key(std::string_view key, const Aliases& aliases) {
  auto lower_key = base::lower(key);
  for (const auto& [alias, canonical_name] : aliases) {
    if (lower_key == alias) return std::string(canonical_name);
  }
  return lower_key;
}

// Keys whose value may be a list or a single element.
bool is_list(const std::string& key) {
  return key == "allow" || key == "deny" || key == "publish" || key == "subscribe" ||
         key == "operator" || key == "trusted_keys";
}

// Returns the canonical form: canonical keys in order, lists sorted, a single subject as a list,
// and subjects under `allow`.
ConfigValue canonical(const ConfigValue& value, const std::string& key = {}) {
  if (value.is(ConfigValue::Kind::map)) {
    std::map<std::string, ConfigValue> fields;
    for (const auto& field : value.fields()) {
      // nats-server does not treat it as an account.
      if (key == kAccounts && field.used_as_variable) continue;
      const auto name = key == kCallout ? canonical_key(field.key, kCalloutAliases)
                                        : canonical_key(field.key, kKeyAliases);
      if (base::contains(kIgnoredKeys, name)) continue;
      // Specific to a server.
      if (key == "resolver" && (name == "dir" || name == "interval")) continue;
      fields[name] = canonical(field.value, name);
    }
    auto map = ConfigValue::map();
    for (auto& [name, inner] : fields)
      map.set(name, std::move(inner));
    return map;
  }
  auto result = value;
  if (value.is(ConfigValue::Kind::text) && is_list(key)) result = ConfigValue::list({value});
  if (result.is(ConfigValue::Kind::list)) {
    for (auto& item : result.items())
      item = canonical(item);
    const auto as_text = [](const ConfigValue& item) {
      auto one = ConfigValue::map();
      one.set("v", item);
      return nats::write_config(one);
    };
    std::sort(result.items().begin(), result.items().end(), [&](const auto& a, const auto& b) {
      return as_text(a) < as_text(b);
    });
  }
  if (result.is(ConfigValue::Kind::list) && (key == "publish" || key == "subscribe")) {
    auto allowed = ConfigValue::map();
    allowed.set("allow", std::move(result));
    return allowed;
  }
  return result;
}

std::map<std::string, ConfigValue> users_by_name(const ConfigValue* authorization) {
  std::map<std::string, ConfigValue> users;
  const auto* list = authorization ? authorization->find("users") : nullptr;
  if (!list) return users;
  for (const auto& item : list->items()) {
    const auto* user = item.find("user");
    const auto* nkey = item.find("nkey");
    users[user ? user->as_text() : nkey ? nkey->as_text() : ""] = item;
  }
  return users;
}

// Names the users that differ, without their permissions and passwords.
std::vector<std::string> user_differences(const ConfigValue* a, const ConfigValue* b) {
  const auto first = users_by_name(a);
  const auto second = users_by_name(b);
  std::vector<std::string> result;
  for (const auto& [name, user] : first) {
    const auto other = second.find(name);
    if (other == second.end()) {
      result.push_back("user '" + name + "' is missing");
    } else if (!(other->second == user)) {
      const auto* permissions = user.find("permissions");
      const auto* other_permissions = other->second.find("permissions");
      const bool same_permissions = permissions && other_permissions
                                        ? *permissions == *other_permissions
                                        : permissions == other_permissions;
      result.push_back("user '" + name + "' has " +
                       (same_permissions ? "a different password" : "different permissions"));
    }
  }
  for (const auto& [name, user] : second) {
    if (!first.contains(name)) result.push_back("user '" + name + "' is not expected");
  }
  return result;
}

bool same_field(const ConfigValue& a, const ConfigValue& b, std::string_view key) {
  const auto* value_a = a.find(key);
  const auto* value_b = b.find(key);
  return value_a && value_b ? *value_a == *value_b : value_a == value_b;
}

// Returns the settings for authentication and authorization in canonical form.
std::map<std::string, ConfigValue> access_settings(const ConfigValue& config) {
  static const std::set<std::string> kKeys = {"authorization",
                                              "accounts",
                                              "no_auth_user",
                                              "system_account",
                                              "operator",
                                              "resolver",
                                              "resolver_preload",
                                              "resolver_pinned_accounts",
                                              "trusted_keys",
                                              "tls",
                                              "default_sentinel",
                                              "proxies",
                                              "allow_non_tls"};
  std::map<std::string, ConfigValue> settings;
  for (const auto& field : config.fields()) {
    const auto key = canonical_key(field.key, kTopLevelAliases);
    if (kKeys.contains(key)) settings[key] = canonical(field.value, key);
  }
  // A resolver with a directory uses the accounts stored there; preloading only initializes it.
  const auto resolver = settings.find("resolver");
  if (resolver != settings.end() && resolver->second.is(ConfigValue::Kind::map))
    settings.erase("resolver_preload");
  return settings;
}

}  // namespace

std::vector<std::string> auth_differences(const ConfigValue& a, const ConfigValue& b) {
  const auto first = access_settings(a);
  const auto second = access_settings(b);
  std::vector<std::string> result;
  for (const auto& [key, value] : first) {
    const auto other = second.find(key);
    if (other == second.end()) {
      result.push_back(key + " is missing");
      continue;
    }
    if (value == other->second) continue;
    auto details = key == "authorization" ? user_differences(&value, &other->second)
                                          : std::vector<std::string>();
    if (key == "authorization" && !same_field(value, other->second, kCallout))
      details.emplace_back("auth_callout differs");
    if (details.empty()) result.push_back(key + " differs");
    result.insert(result.end(), details.begin(), details.end());
  }
  for (const auto& [key, value] : second) {
    if (!first.contains(key)) result.push_back(key + " is not expected");
  }
  return result;
}

namespace {

std::vector<ConditionResult> same_auth_config(const GateContext& context) {
  ConditionResults results("same-auth-config");
  if (!context.plan.temp_node) {
    results.unknown("", "the plan has no temporary node", "temp_node in the plan");
    return results.take();
  }
  const auto& temp = *context.plan.temp_node;
  const auto* sample = context.now.find(temp.node.name);
  if (sample && cluster::is_access_only(*sample)) {
    results.met(temp.node.name, "accepts no clients");
    return results.take();
  }
  auto started_node = temp.node;
  started_node.config = temp.config_file();
  const auto temp_config = config::read_server_config(started_node);
  const auto temp_sample = fresh_sample(context, temp.node.name);
  const auto expected = "the same users as " + temp.node.name;
  const auto members = context.plan.nodes_of_cluster(context.plan.cluster_of(temp.node.name));
  const auto configs = config::read_server_configs(members);
  for (const auto* node : members) {
    const auto& member = *node;
    const auto now = fresh_sample(context, member.name);
    const auto& own = configs.at(member.name);
    if (!temp_config || !own) {
      results.unknown(
          member.name, temp_config ? own.error().what : temp_config.error().what, expected);
    } else if (!now || !temp_sample) {
      results.unknown(
          member.name, now ? temp.node.name + ": " + temp_sample.missing : now.missing, expected);
    } else if (now.sample->varz->auth_required != temp_sample.sample->varz->auth_required) {
      const bool needs_auth = now.sample->varz->auth_required;
      results.not_met(member.name,
                      std::string("authentication is ") + (needs_auth ? "" : "not ") +
                          "required, but " + (needs_auth ? "not " : "") + "on " + temp.node.name,
                      expected);
    } else {
      const auto differences = auth_differences(*own, *temp_config);
      results.add(member.name,
                  differences.empty(),
                  differences.empty()
                      ? "same users"
                      : "on " + temp.node.name + ": " + base::join(differences, "; "),
                  expected);
    }
  }
  return results.take();
}

}  // namespace

std::vector<Condition> auth_config_conditions() {
  return {{"same-auth-config",
           "the temporary node has the users, permissions and accounts of every member",
           same_auth_config}};
}

}  // namespace gates
