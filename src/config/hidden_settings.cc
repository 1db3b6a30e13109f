// SPDX-License-Identifier: Apache-2.0
#include "config/hidden_settings.h"

#include "base/digest.h"
#include "base/text.h"
#include "config/server_settings.h"
#include "nats/config_writer.h"

#include <algorithm>

#include <fmt/core.h>

// Source of the keys: nats-server server/opts.go, of 2.14.5.
namespace config {

namespace {

using nats::ConfigValue;

constexpr std::size_t kDigestLength = 12;

// Each list has a space around each word.
constexpr std::string_view kBlockKeys =
    " authorization users tls cluster gateway gateways leafnodes leaf remotes websocket ws mqtt "
    "jetstream ";

constexpr std::string_view kUserKeys = " user username pass password nkey ";

constexpr std::string_view kSecretKeys =
    " token auth_callout auth_hook authentication creds credentials seed proxy ca_file operator "
    "operators root roots root_operator root_operators trusted trusted_keys default_sentinel "
    "resolver account_resolver accounts_resolver resolver_preload resolver_tls key ek "
    "encryption_key prev_key prev_ek prev_encryption_key tpm ";

// Other checks compare these with the running server, or a gate fails if they do harm: keys in any
// block, and dotted names.
constexpr std::string_view kShownKeys =
    " listen port host net cert_file key_file certs certificates ";
constexpr std::string_view kShownNames =
    " server_name addr client_advertise http http_port monitor_port https https_port "
    "http_base_path "
    "max_connections max_conn max_subscriptions max_subs max_payload max_pending max_control_line "
    "ping_interval ping_max write_deadline system_account system no_auth_user feature_flags "
    "store_dir storedir tls.verify cluster.name cluster.routes cluster.no_advertise "
    "cluster.pool_size cluster.accounts gateway.name gateway.gateways.name gateway.gateways.url "
    "gateway.gateways.urls jetstream.enable jetstream.enabled jetstream.domain jetstream.store "
    "jetstream.store_dir jetstream.storedir jetstream.max_file_store jetstream.max_file "
    "jetstream.max_memory_store jetstream.max_mem_store jetstream.max_mem ";

constexpr std::string_view kHarmlessKeys =
    " debug trace trace_verbose trace_headers max_traced_msg_len logtime logtime_utc log_file "
    "logfile log_size_limit logfile_size_limit log_max_num logfile_max_num syslog remote_syslog "
    "pid_file pidfile ports_file_dir prof_port prof_block_rate connect_error_reports "
    "reconnect_error_reports connect_retries connect_backoff reconnect compress compression "
    "lame_duck_duration lame_duck_grace_period server_metadata max_closed_clients ";

bool is_one_of(std::string_view keys, const std::string& key) {
  return keys.find(" " + key + " ") != std::string_view::npos;
}

bool has_url_with_login(const ConfigValue& value) {
  return value.as_text().find('@') != std::string::npos ||
         std::ranges::any_of(value.items(), has_url_with_login);
}

struct SettingPlace {
  std::string block;  // dotted keys, without the names of accounts: "accounts.users"
  std::string owner;  // the account and the user

  bool has_client_users() const {
    return block == "authorization" || block == "authorization.users" || block == "accounts.users";
  }
};

bool is_permission(const SettingPlace& place, const std::string& key, const ConfigValue& value) {
  return key.find("permission") != std::string::npos || key.starts_with("deny_") ||
         key == "limits" || (place.block.ends_with("users") && !is_one_of(kUserKeys, key)) ||
         (place.block == "accounts" && key == "jetstream" && value.is(ConfigValue::Kind::map));
}

bool is_secret(const SettingPlace& place, const std::string& key, const ConfigValue& value) {
  if (is_one_of(kUserKeys, key)) return !place.has_client_users();
  if (key == "routes" || key == "url" || key == "urls") return has_url_with_login(value);
  return is_one_of(kSecretKeys, key) || (key == "no_auth_user" && !place.block.empty());
}

std::string text_of(const ConfigValue& value) {
  auto setting = ConfigValue::map();
  setting.set("value", value);
  return nats::write_config(setting);
}

// Monitoring shows the subjects of an import, but neither its options nor the order of its wildcards,
// and mixes those that begin with $ with the server's own. An export without options only allows imports.
bool has_hidden_parts(const ConfigValue& share) {
  const auto text = text_of(share);
  return text.find('$') != std::string::npos || text.find("{{") != std::string::npos ||
         std::ranges::any_of(share.fields(), [](const auto& field) {
           return !is_one_of(" stream service prefix to accounts ", base::lower(field.key));
         });
}

class HiddenSettingsReader {
 public:
  void read(const ConfigValue& block, SettingPlace place) {
    for (const auto& item : block.items())
      read(item, place);
    for (const auto* key : {"user", "username", "nkey"}) {
      if (const auto* user = block.find(key)) place.owner += " " + user->as_text();
    }
    for (const auto& field : block.fields()) {
      // Its value is also where it is used.
      if (!field.used_as_variable) read_field(base::lower(field.key), field.value, place);
    }
  }

  HiddenSettings digests() const {
    HiddenSettings result;
    for (const auto& [name, values] : values_) {
      const auto text = base::join({values.begin(), values.end()}, "\n");
      result[name] = base::sha256(text).substr(0, kDigestLength);
    }
    if (has_secrets_) result[kCredentials] = kUnknownDigest;
    return result;
  }

 private:
  void read_field(const std::string& key, const ConfigValue& value, const SettingPlace& place) {
    const auto name = place.block.empty() ? key : place.block + "." + key;
    if (name == "accounts") {
      for (const auto& account : value.fields()) {
        if (!account.used_as_variable) read(account.value, {name, account.key});
      }
    } else if (is_permission(place, key, value)) {
      add("permissions", fmt::format("{} of {}", name, place.owner), value);
    } else if (is_secret(place, key, value)) {
      has_secrets_ = true;
    } else if (key == "imports" || key == "exports") {
      for (const auto& share : value.items()) {
        if (has_hidden_parts(share)) add(name, place.owner, share);
      }
    } else if (key == "mappings" || key == "maps") {
      for (const auto& mapping : value.fields()) {
        if (mapping.key.starts_with('$')) add(name, place.owner + " " + mapping.key, mapping.value);
      }
    } else if (is_one_of(kBlockKeys, key)) {
      // Monitoring shows whether clients and routes use TLS.
      if (key == "tls" && name != "tls" && name != "cluster.tls") add(name, name, ConfigValue());
      read(value, {name, place.owner});
    } else if (!is_one_of(kShownKeys, key) && !is_one_of(kHarmlessKeys, key) &&
               !is_one_of(kUserKeys, key) && !is_one_of(kShownNames, name)) {
      add(name, place.owner, value);
    }
  }

  void add(const std::string& name, const std::string& place, const ConfigValue& value) {
    values_[name].insert(place + " " + text_of(value));
  }

  std::map<std::string, std::multiset<std::string>> values_;
  bool has_secrets_ = false;
};

}  // namespace

HiddenSettings hidden_settings_in(const ConfigValue& config) {
  HiddenSettingsReader reader;
  reader.read(config, {});
  auto settings = reader.digests();
  if (!logins_in(config)) settings[kCredentials] = kUnknownDigest;
  return settings;
}

std::set<std::string> find_differences(const HiddenSettings& before, const HiddenSettings& after) {
  std::set<std::string> names;
  for (const auto& [name, digest] : before)
    names.insert(name);
  for (const auto& [name, digest] : after) {
    const auto previous = before.find(name);
    if (previous != before.end() && previous->second == digest && digest != kUnknownDigest) {
      names.erase(name);
    } else {
      names.insert(name);
    }
  }
  return names;
}

}  // namespace config
