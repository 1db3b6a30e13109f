// SPDX-License-Identifier: Apache-2.0
#include "config/server_settings.h"

#include "base/text.h"
#include "config/access.h"
#include "config/key_paths.h"
#include "nats/protocol.h"
#include "nats/url.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <filesystem>
#include <utility>

namespace config {

namespace {

const char* on_or_off(bool on) {
  return on ? kOn : kOff;
}

std::string sorted_names(std::vector<std::string> names) {
  std::sort(names.begin(), names.end());
  names.erase(std::unique(names.begin(), names.end()), names.end());
  return names.empty() ? "none" : base::join(names, ", ");
}

// Skips a random port (-1), which cannot be compared.
void set_address(Settings& settings, const std::string& key, nats::HostPort address) {
  if (address.host.empty()) address.host = nats::kDefaultHost;
  if (address.port >= 0) settings[key] = address.port == 0 ? kOff : address.text();
}

// Limits, with the defaults that also apply if they are 0.
constexpr auto kLimits = std::to_array<std::pair<const char*, std::int64_t>>({
    {"max_connections", 65536},
    {"max_subscriptions", 0},
    {"max_payload", 1024 * 1024},
    {"max_pending", 64 * 1024 * 1024},
    {"max_control_line", 4096},
    {"ping_max", 2},
});

// /varz and /jsz report the directory that nats-server creates inside the configured one.
std::string configured_store_dir(const std::string& reported) {
  const std::filesystem::path directory(reported);
  const bool is_created_by_server =
      directory.filename() == "jetstream" && reported != kDefaultStore;
  return is_created_by_server ? directory.parent_path().string() : reported;
}

std::string normalize_directory(const std::string& text) {
  auto directory = std::filesystem::path(text).lexically_normal().string();
  if (directory.size() > 1 && directory.ends_with('/')) directory.pop_back();
  return directory;
}

void add_addresses(Settings& settings, const ServerConfig& config) {
  // /varz reports the advertised address. Source: nats-server server/server.go, setInfoHostPort
  const auto clients = config.address(Listener::clients);
  set_address(settings, "listen", config.advertised(Listener::clients).value_or(clients));
  set_address(settings, "http", config.http_address());
  set_address(settings, "https", config.https_address());
  for (const auto listener : kListeners) {
    if (listener != Listener::clients)
      set_address(settings, block_of(listener) + ".listen", config.address(listener));
  }
}

void add_cluster(Settings& settings, const ServerConfig& config) {
  if (config.address(Listener::cluster).port == 0) return;
  const auto& cluster = value_at(config.tree(), "cluster");
  if (!config.cluster_name().empty()) settings["cluster.name"] = config.cluster_name();
  settings["cluster.tls"] = on_or_off(config.tls(Listener::cluster).has_value());
  settings["cluster.no_advertise"] = on_or_off(value_at(cluster, "no_advertise").as_boolean());
  std::vector<std::string> routes;
  for (const auto& url : config.routes())
    routes.push_back(url.port == 0 ? url.host : url.address().text());
  settings["cluster.routes"] = sorted_names(std::move(routes));
}

void add_limits(Settings& settings, const ServerConfig& config) {
  for (const auto& [key, fallback] : kLimits) {
    const auto* value = config.tree().find(key);
    if (value && !value->is(nats::ConfigValue::Kind::integer)) continue;
    const auto number = value ? value->as_integer() : 0;
    settings[key] = std::to_string(number == 0 ? fallback : number);
  }
  settings["ping_interval"] =
      base::format_duration(config.duration("ping_interval", std::chrono::minutes(2)));
  settings["write_deadline"] =
      base::format_duration(config.duration("write_deadline", std::chrono::seconds(10)));
}

void add_access(Settings& settings, const ServerConfig& config) {
  const auto tls = config.tls(Listener::clients);
  settings["tls"] = on_or_off(tls && !value_at(config.tree(), "allow_non_tls").as_boolean());
  settings["tls.verify"] = on_or_off(tls && tls->verifies);
  // If the system account is the only one, the server generates a user for the global account.
  if (const auto auth_settings = config.client_auth())
    settings["authorization"] =
        on_or_off(auth_settings->needed ||
                  (is_open(config) && config.accounts() == std::vector{config.system_account()}));
  if (config.is_operator_mode()) return;
  const bool has_none = value_at(config.tree(), "no_system_account").as_boolean() &&
                        !has_key(config.tree(), "system_account");
  settings["system_account"] = has_none ? "" : config.system_account();
  settings["accounts"] = accounts_text(config.accounts(), config.system_account());
}

void add_jetstream(Settings& settings, const ServerConfig& config) {
  const auto jetstream = config.jetstream();
  settings["jetstream"] = on_or_off(jetstream.enabled);
  if (!jetstream.enabled) return;
  settings["jetstream.store_dir"] = normalize_directory(jetstream.store_dir);
  settings["jetstream.domain"] = text_at(config.tree(), "jetstream.domain");
  const auto& limits = jetstream.limits;
  if (limits.file) settings["jetstream.max_file_store"] = std::to_string(*limits.file);
  if (limits.memory) settings["jetstream.max_memory_store"] = std::to_string(*limits.memory);
}

}  // namespace

bool is_generated_cluster_name(const std::string& name) {
  constexpr std::size_t kLength = 22;
  return name.size() == kLength && std::all_of(name.begin(), name.end(), [](unsigned char c) {
           return std::isalnum(c) != 0;
         });
}

std::string accounts_text(std::vector<std::string> names, const std::string& system) {
  std::erase_if(names, [&](const auto& name) { return !is_application_account(name, system); });
  return sorted_names(std::move(names));
}

Settings settings_in(const ServerConfig& config) {
  Settings settings;
  settings["server_name"] = config.name();
  settings["gateway.name"] = text_at(config.tree(), "gateway.name");
  settings["leafnodes.remotes"] =
      std::to_string(value_at(config.tree(), "leafnodes.remotes").items().size());
  for (const auto add : {add_addresses, add_cluster, add_limits, add_access, add_jetstream})
    add(settings, config);
  return settings;
}

Settings settings_of(const cluster::Sample& sample) {
  Settings settings;
  if (!sample.varz) return settings;
  const auto& varz = *sample.varz;
  // The name of a server without a configured name is its ID.
  settings["server_name"] = varz.server_name == varz.server_id ? "" : varz.server_name;
  set_address(settings, "listen", {varz.host, varz.port});
  set_address(settings, "http", {varz.http_host, varz.http_port});
  set_address(settings, "https", {varz.http_host, varz.https_port});

  const auto& cluster = varz.cluster;
  set_address(settings, "cluster.listen", {cluster.addr, cluster.cluster_port});
  if (cluster.cluster_port > 0) {
    if (!is_generated_cluster_name(cluster.name)) settings["cluster.name"] = cluster.name;
    settings["cluster.tls"] = on_or_off(cluster.tls_required);
    settings["cluster.routes"] = sorted_names(cluster.urls);
    // An empty connect_urls does not always mean no_advertise. The server may have no peers, or may
    // listen on all interfaces without permission to list them (systemd's
    // RestrictAddressFamilies=).
    const bool knows_addresses =
        !varz.connect_urls.empty() || (varz.host != "0.0.0.0" && varz.host != "::");
    if (varz.remotes.value_or(0) > 0 && knows_addresses)
      settings["cluster.no_advertise"] = on_or_off(varz.connect_urls.empty());
  }

  const std::pair<const char*, const base::Json&> listeners[] = {
      {"gateway.listen", varz.gateway},
      {"leafnodes.listen", varz.leaf},
      {"websocket.listen", varz.websocket},
      {"mqtt.listen", varz.mqtt}};
  for (const auto& [key, reported] : listeners) {
    set_address(
        settings, key, {reported["host"].text(), static_cast<int>(reported["port"].integer())});
  }
  settings["gateway.name"] = varz.gateway["name"].text();
  settings["leafnodes.remotes"] = std::to_string(varz.leaf["remotes"].items().size());

  const std::pair<const char*, std::int64_t> limits[] = {
      {"max_connections", varz.max_connections},
      {"max_payload", varz.max_payload},
      {"max_pending", varz.max_pending},
      {"max_control_line", varz.max_control_line},
      {"ping_max", varz.ping_max}};
  for (const auto& [key, reported] : limits) {
    if (reported != 0) settings[key] = std::to_string(reported);
  }
  settings["max_subscriptions"] = std::to_string(varz.max_subscriptions);

  settings["tls"] = on_or_off(varz.tls_required);
  settings["tls.verify"] = on_or_off(varz.tls_verify);
  settings["authorization"] = on_or_off(varz.auth_required);
  if (!varz.system_account.empty()) settings["system_account"] = varz.system_account;
  settings["ping_interval"] = base::format_duration(varz.ping_interval);
  settings["write_deadline"] = base::format_duration(varz.write_deadline);

  settings["jetstream"] = on_or_off(cluster::has_jetstream(sample));
  // Use /jsz: /varz caches the JetStream settings at its first request, possibly during startup.
  if (!sample.jetstream || sample.jetstream->jsz.config.store_dir.empty()) return settings;
  const auto& config = sample.jetstream->jsz.config;
  settings["jetstream.store_dir"] = normalize_directory(configured_store_dir(config.store_dir));
  settings["jetstream.domain"] = config.domain;
  settings["jetstream.max_file_store"] = std::to_string(config.max_storage);
  settings["jetstream.max_memory_store"] = std::to_string(config.max_memory);
  return settings;
}

}  // namespace config
