// SPDX-License-Identifier: Apache-2.0
#include "config/key_aliases.h"

#include "base/contains.h"
#include "base/text.h"

#include <algorithm>
#include <array>
#include <string>
#include <string_view>

namespace config {

using nats::ConfigValue;

namespace {

// The same word can be another key in another kind of block.
enum class Block {
  other,
  server,
  listener,  // cluster, gateway, leafnodes, websocket, mqtt, and their remote servers
  tls,
  jetstream,
  authorization,
  callout,
  user,
  permissions,
  accounts,  // its keys are the names of accounts
  account,
  account_limits,
  account_jetstream,
  mappings,  // its keys are subjects
  destination,
};

struct KeyNames {
  Block block;
  std::string_view name;
  std::string_view aliases = {};  // separated by spaces
  Block holds = Block::other;     // its value, or the items of its list
};

constexpr auto kKeyNames = std::to_array<KeyNames>({
    {Block::server, "host", "net"},
    {Block::server, "http_port", "monitor_port"},
    {Block::server, "store_dir", "storedir"},
    {Block::server, "log_file", "logfile"},
    {Block::server, "log_size_limit", "logfile_size_limit"},
    {Block::server, "log_max_num", "logfile_max_num"},
    {Block::server, "pid_file", "pidfile"},
    {Block::server, "max_connections", "max_conn"},
    {Block::server, "max_subscriptions", "max_subs"},
    {Block::server, "operator", "operators root roots root_operator root_operators"},
    {Block::server, "trusted_keys", "trusted"},
    {Block::server, "resolver", "account_resolver accounts_resolver"},
    {Block::server, "system_account", "system"},
    {Block::server, "cluster", "", Block::listener},
    {Block::server, "gateway", "", Block::listener},
    {Block::server, "leafnodes", "leaf", Block::listener},
    {Block::server, "websocket", "ws", Block::listener},
    {Block::server, "mqtt", "", Block::listener},
    {Block::server, "tls", "", Block::tls},
    {Block::server, "jetstream", "", Block::jetstream},
    {Block::server, "authorization", "", Block::authorization},
    {Block::server, "accounts", "", Block::accounts},
    {Block::server, "mappings", "maps", Block::mappings},

    {Block::listener, "host", "net"},
    {Block::listener, "advertise", "cluster_advertise leafnode_advertise"},
    {Block::listener, "authorization", "authentication", Block::authorization},
    {Block::listener, "tls", "", Block::tls},
    {Block::listener, "gateways", "", Block::listener},
    {Block::listener, "remotes", "", Block::listener},

    {Block::tls, "certs", "certificates"},
    {Block::tls, "handshake_first", "first immediate"},

    {Block::jetstream, "enabled", "enable"},
    {Block::jetstream, "store_dir", "store storedir"},
    {Block::jetstream, "max_file_store", "max_file"},
    {Block::jetstream, "max_memory_store", "max_mem_store max_mem"},
    {Block::jetstream, "key", "ek encryption_key"},
    {Block::jetstream, "prev_key", "prev_ek prev_encryption_key"},

    {Block::authorization, "user", "username"},
    {Block::authorization, "password", "pass"},
    {Block::authorization, "users", "", Block::user},
    {Block::authorization,
     "default_permissions",
     "default_permission permissions",
     Block::permissions},
    {Block::authorization, "auth_callout", "auth_hook", Block::callout},

    {Block::callout, "account", "acc"},
    {Block::callout, "auth_users", "users"},
    {Block::callout, "xkey", "key"},

    {Block::user, "user", "username"},
    {Block::user, "password", "pass"},
    {Block::user, "permissions", "permission authorization", Block::permissions},
    {Block::user, "allowed_connection_types", "connection_types clients"},

    {Block::permissions, "publish", "pub import"},
    {Block::permissions, "subscribe", "sub export"},
    {Block::permissions, "allow_responses", "publish_allow_responses"},

    {Block::account, "users", "", Block::user},
    {Block::account, "default_permissions", "", Block::permissions},
    {Block::account, "limits", "", Block::account_limits},
    {Block::account, "jetstream", "", Block::account_jetstream},
    {Block::account, "mappings", "maps", Block::mappings},

    {Block::account_limits, "max_connections", "max_conn"},
    {Block::account_limits, "max_subscriptions", "max_subs"},
    {Block::account_limits, "max_payload", "max_pay"},
    {Block::account_limits, "max_leafnodes", "max_leafs"},

    {Block::account_jetstream, "max_file", "max_store max_disk store disk"},
    {Block::account_jetstream, "max_memory", "max_mem mem memory"},

    {Block::destination, "destination", "dest"},
});

const KeyNames* find_key_names(Block block, const std::string& word) {
  const auto* found = std::ranges::find_if(kKeyNames, [&](const KeyNames& key) {
    return key.block == block &&
           (key.name == word || base::contains(base::split(key.aliases, ' '), word));
  });
  return found == kKeyNames.end() ? nullptr : found;
}

ConfigValue accounts_from_names(const ConfigValue& names) {
  auto accounts = ConfigValue::map();
  for (const auto& name : names.items())
    accounts.set(name.as_text(), ConfigValue::map());
  return accounts;
}

void rename_keys(ConfigValue& value, Block block) {
  if (block == Block::other) return;
  if (block == Block::accounts && value.is(ConfigValue::Kind::list))
    value = accounts_from_names(value);
  for (auto& item : value.items())
    rename_keys(item, block);
  for (auto& field : value.fields()) {
    if (block == Block::accounts || block == Block::mappings) {
      rename_keys(field.value, block == Block::accounts ? Block::account : Block::destination);
    } else if (const auto* key = find_key_names(block, base::lower(field.key))) {
      field.key = key->name;
      rename_keys(field.value, key->holds);
    } else if (!field.used_as_variable) {
      field.key = base::lower(field.key);
    }
  }
}

}  // namespace

void replace_aliases(ConfigValue& tree) {
  rename_keys(tree, Block::server);
}

}  // namespace config
