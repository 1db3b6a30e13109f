// SPDX-License-Identifier: Apache-2.0
#include "config/server_settings.h"

#include "base/text.h"
#include "nats/protocol.h"
#include "nats/url.h"
#include "plan/lame_duck_settings.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include <fmt/core.h>

namespace config {

namespace {

using nats::ConfigValue;
using nats::HostPort;
using Kind = ConfigValue::Kind;
using Keys = std::vector<std::string_view>;

constexpr const char* kOff = "off";
constexpr const char* kOn = "on";

const ConfigValue* find_any(const ConfigValue* map, const Keys& keys) {
  for (const auto key : keys) {
    if (const auto* value = map ? map->find(key) : nullptr) return value;
  }
  return nullptr;
}

std::string text_in(const ConfigValue* map, const Keys& keys, const std::string& fallback = {}) {
  const auto* value = find_any(map, keys);
  if (value && value->is(Kind::integer)) return std::to_string(value->as_integer());
  return value && value->is(Kind::text) ? value->as_text() : fallback;
}

bool flag_in(const ConfigValue* map, const Keys& keys) {
  const auto* value = find_any(map, keys);
  return value && value->is(Kind::boolean) && value->as_boolean();
}

const char* on_or_off(bool on) {
  return on ? kOn : kOff;
}

// Parses 1000 or "10M", whose units are powers of 1024. Source: getStorageSize.
std::optional<std::uint64_t> size_in(const ConfigValue* map, const Keys& keys) {
  const auto* value = find_any(map, keys);
  if (!value) return std::nullopt;
  if (value->is(Kind::integer)) {
    return value->as_integer() >= 0 ? std::optional(static_cast<std::uint64_t>(value->as_integer()))
                                    : std::nullopt;
  }
  auto text = value->as_text();
  if (text.empty()) return std::nullopt;
  const auto unit = std::string_view("KMGT").find(text.back());
  if (unit != std::string_view::npos) text.pop_back();
  const auto number = base::parse_int(text);
  if (!number || *number < 0) return std::nullopt;
  const auto shift = unit == std::string_view::npos ? 0U : 10U * (static_cast<unsigned>(unit) + 1);
  return static_cast<std::uint64_t>(*number) << shift;
}

void read_listen(const ConfigValue* value, HostPort& to) {
  if (value->is(Kind::integer)) {
    to.port = static_cast<int>(value->as_integer());
  } else if (const auto port = base::parse_int(value->as_text())) {
    to.port = static_cast<int>(*port);
  } else if (const auto address = HostPort::parse(value->as_text())) {
    to = {address->host.empty() ? to.host : address->host, address->port};
  }
}

std::string address_text(const HostPort& address) {
  if (address.port == 0) return kOff;
  return HostPort{address.host.empty() ? nats::kDefaultHost : address.host, address.port}.text();
}

// A port chosen by the system is not comparable.
void set_address(Settings& settings, const std::string& key, const HostPort& address) {
  if (address.port >= 0) settings[key] = address_text(address);
}

// If several keys are set, the last one applies; those of the command line are at the end.
HostPort address_in(const ConfigValue* block,
                    HostPort address,
                    const Keys& keys = {"listen", "port"}) {
  if (!block) return address;
  for (const auto& field : block->fields()) {
    const auto key = base::lower(field.key);
    const bool listens = std::find(keys.begin(), keys.end(), key) != keys.end();
    if (listens) read_listen(&field.value, address);
    if (keys.back() == "port" && (key == "host" || key == "net" || key == "addr"))
      address.host = field.value.as_text();
  }
  return address;
}

void set_listener(Settings& settings, const std::string& key, const ConfigValue* block) {
  set_address(settings, key, address_in(block, {nats::kDefaultHost, 0}));
}

void set_client_and_monitoring_addresses(Settings& settings, const ConfigValue& config) {
  const auto clients = client_address(config);
  // /varz reports the advertised address. Source: nats-server server/server.go, setInfoHostPort
  const auto reported = text_in(&config, {"client_advertise"});
  const auto advertised = HostPort::parse(reported, clients.port);
  set_address(settings, "listen", !reported.empty() && advertised ? *advertised : clients);
  const HostPort off{clients.host, 0};
  set_address(settings, "http", address_in(&config, off, {"http", "http_port", "monitor_port"}));
  set_address(settings, "https", address_in(&config, off, {"https", "https_port"}));
}

bool requires_tls(const ConfigValue* block) {
  const auto* tls = find_any(block, {"tls"});
  return tls && tls->is(Kind::map);
}

bool verifies_clients(const ConfigValue* block) {
  return flag_in(find_any(block, {"tls"}),
                 {"verify", "verify_and_map", "verify_cert_and_check_known_urls"});
}

std::string joined(std::vector<std::string> names) {
  std::sort(names.begin(), names.end());
  names.erase(std::unique(names.begin(), names.end()), names.end());
  return names.empty() ? "none" : base::join(names, ", ");
}

void set_cluster(Settings& settings, const ConfigValue* cluster) {
  set_listener(settings, "cluster.listen", cluster);
  if (settings["cluster.listen"] == kOff) return;
  // Without a configured name, the server generates one at its start.
  if (const auto name = text_in(cluster, {"name"}); !name.empty()) settings["cluster.name"] = name;
  settings["cluster.tls"] = on_or_off(requires_tls(cluster));
  settings["cluster.no_advertise"] = on_or_off(flag_in(cluster, {"no_advertise"}));
  std::vector<std::string> routes;
  if (const auto* list = find_any(cluster, {"routes"})) {
    for (const auto& route : list->items()) {
      if (const auto url = nats::Url::parse(route.as_text()))
        routes.push_back(url->port == 0 ? url->host : url->address().text());
    }
  }
  settings["cluster.routes"] = joined(std::move(routes));
}

struct Number {
  const char* key;
  Keys spellings;
  std::int64_t fallback;  // default of nats-server server/const.go
};

const std::vector<Number>& numbers() {
  static const std::vector<Number> table = {
      {"max_connections", {"max_connections", "max_conn"}, 65536},
      {"max_subscriptions", {"max_subscriptions", "max_subs"}, 0},
      {"max_payload", {"max_payload"}, 1024 * 1024},
      {"max_pending", {"max_pending"}, 64 * 1024 * 1024},
      {"max_control_line", {"max_control_line"}, 4096},
      {"ping_max", {"ping_max"}, 2},
  };
  return table;
}

void set_numbers(Settings& settings, const ConfigValue& config) {
  for (const auto& [key, spellings, fallback] : numbers()) {
    const auto* value = find_any(&config, spellings);
    if (value && !value->is(Kind::integer)) continue;
    const auto number = value ? value->as_integer() : 0;
    settings[key] = std::to_string(number == 0 ? fallback : number);
  }
}

bool has_jwts(const ConfigValue& config) {
  return find_any(
             &config,
             {"operator", "operators", "root", "roots", "trusted", "trusted_keys", "resolver"}) !=
         nullptr;
}

std::string system_account_in(const ConfigValue& config) {
  return text_in(&config, {"system_account", "system"}, "$SYS");
}

// Returns the account names of an accounts block, which may also be a list of names.
std::vector<std::string> account_names(const ConfigValue& config) {
  std::vector<std::string> names;
  const auto* accounts = config.find("accounts");
  if (!accounts) return names;
  for (const auto& field : accounts->fields())
    names.push_back(field.key);
  for (const auto& item : accounts->items())
    names.push_back(item.as_text());
  return names;
}

bool is_own_account(const std::string& name, const std::string& system) {
  return name != nats::kGlobalAccount && name != "$SYS" && name != system;
}

constexpr const char* kDefaultStore = "/tmp/nats/jetstream";

// /varz and /jsz report the directory that nats-server creates inside the configured one.
std::string store_of_server(const std::string& reported) {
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

// Returns whether the server generated this user for clients without credentials. Source:
// nats-server server/auth.go, sysAccOnlyNoAuthUser.
bool is_generated_user(const std::string& user) {
  return user.size() == 13 && user.starts_with("nats-");
}

void add_user(Logins& logins, const ConfigValue* user, const std::string& account) {
  const auto name = text_in(user, {"user", "username", "nkey"});
  if (name.empty()) return;
  logins.accounts[name] = account;
  if (!find_any(user, {"nkey"})) logins.passwords[name] = text_in(user, {"password", "pass"});
}

void add_users(Logins& logins, const ConfigValue* users, const std::string& account) {
  if (!users) return;
  for (const auto& user : users->items())
    add_user(logins, &user, account);
}

// Servers report references to wildcards ($1, {{wildcard(1)}}) differently, some as "*".
std::string without_references(const std::string& subject) {
  auto tokens = base::split(subject, '.');
  for (auto& token : tokens) {
    const bool is_number = token.starts_with('$') && base::parse_int(token.substr(1));
    if (is_number || token.starts_with("{{")) token = "*";
  }
  return base::join(tokens, ".");
}

std::string import_text(const std::string& account,
                        const std::string& type,
                        const std::string& exporter,
                        const std::string& exported,
                        const std::string& local) {
  return fmt::format("{} imports {} {} from {} as {}",
                     account,
                     type,
                     without_references(exported),
                     exporter,
                     without_references(local.empty() ? exported : local));
}

// Servers add imports and mappings of these subjects by themselves.
bool is_internal(const std::string& subject) {
  return subject.starts_with("$SYS.") || subject.starts_with("$JS.") ||
         subject.starts_with("$JSC.");
}

// "a.*.*" -> "a.$1.$2"
std::string with_references(const std::string& subject) {
  auto tokens = base::split(subject, '.');
  int count = 0;
  for (auto& token : tokens) {
    if (token == "*") token = fmt::format("${}", ++count);
  }
  return base::join(tokens, ".");
}

// One destination of a mapped subject.
struct Destination {
  std::string subject;
  std::string cluster;  // empty: all
  std::int64_t weight;  // percent
};

// What the weights leave over goes to the subject itself, unless that is a destination: then it is
// dropped. Source: nats-server server/accounts.go, AddWeightedMappings
void add_mapping(Flows& flows,
                 const std::string& account,
                 const std::string& from,
                 const std::vector<Destination>& destinations) {
  if (is_internal(from)) return;
  const auto add = [&](const std::string& to, const std::string& cluster, std::int64_t weight) {
    if (weight <= 0) return;
    flows.mappings.insert(fmt::format("{} maps {} to {}{}{}",
                                      account,
                                      from,
                                      to,
                                      weight == 100 ? "" : fmt::format(" ({} %)", weight),
                                      cluster.empty() ? "" : " in cluster " + cluster));
  };
  std::map<std::string, std::int64_t> total;  // by cluster
  bool keeps_some = false;
  for (const auto& [subject, cluster, weight] : destinations) {
    total[cluster] += weight;
    keeps_some = keeps_some || subject == from;
    if (subject != from && subject != with_references(from)) add(subject, cluster, weight);
  }
  for (const auto& [cluster, weight] : total)
    add("nothing", cluster, keeps_some ? 100 - weight : 0);
}

void add_imports(Flows& flows, const std::string& account, const ConfigValue& block) {
  const auto* imports = block.find("imports");
  if (!imports) return;
  for (const auto& import : imports->items()) {
    const auto* type = import.find("stream") ? "stream" : "service";
    const auto* source = import.find(type);
    const auto subject = text_in(source, {"subject"});
    const auto prefix = text_in(&import, {"prefix"});
    const auto local = prefix.empty()          ? text_in(&import, {"to"})
                       : prefix.ends_with('.') ? prefix + subject
                                               : prefix + "." + subject;
    flows.imports.insert(import_text(account, type, text_in(source, {"account"}), subject, local));
  }
}

void add_mappings(Flows& flows, const std::string& account, const ConfigValue& block) {
  const auto* mappings = find_any(&block, {"mappings", "maps"});
  if (!mappings) return;
  for (const auto& mapping : mappings->fields()) {
    const auto& value = mapping.value;
    std::vector<Destination> destinations;
    for (const auto& to : value.is(Kind::list) ? value.items() : std::vector{value}) {
      const auto percent = text_in(&to, {"weight"});
      const auto weight = base::parse_int(percent.substr(0, percent.find('%')));
      destinations.push_back({text_in(&to, {"dest", "destination"}, to.as_text()),
                              text_in(&to, {"cluster"}),
                              weight ? *weight : 100});
    }
    add_mapping(flows, account, mapping.key, destinations);
  }
}

}  // namespace

bool is_generated_cluster_name(const std::string& name) {
  constexpr std::size_t kLength = 22;
  return name.size() == kLength && std::all_of(name.begin(), name.end(), [](unsigned char c) {
           return std::isalnum(c) != 0;
         });
}

HostPort client_address(const ConfigValue& config) {
  return address_in(&config, {nats::kDefaultHost, 4222});
}

std::optional<Flows> flows_in(const ConfigValue& config) {
  if (has_jwts(config)) return std::nullopt;
  Flows flows;
  add_mappings(flows, nats::kGlobalAccount, config);
  if (const auto* accounts = config.find("accounts")) {
    for (const auto& account : accounts->fields()) {
      add_imports(flows, account.key, account.value);
      add_mappings(flows, account.key, account.value);
    }
  }
  return flows;
}

Flows flows_of(const base::Json& account) {
  Flows flows;
  const auto name = account["account_name"].text();
  for (const auto& import : account["imports"].items()) {
    const auto type = import["type"].text();
    // For a service, 2.9 reports the local subject as `subject`, and the exported one as `to`.
    const bool is_reversed = type == "service" && import.find("local_subject") == nullptr;
    const auto exported = import[is_reversed ? "to" : "subject"].text();
    const auto local = import[is_reversed ? "subject" : "local_subject"].text();
    if (is_internal(exported) && (local.empty() || is_internal(local))) continue;
    flows.imports.insert(import_text(name, type, import["account"].text(), exported, local));
  }
  for (const auto& [from, reported] : account["mappings"].fields()) {
    std::vector<Destination> destinations;
    std::map<std::string, std::int64_t> total;  // the reported weights add up, by cluster
    for (const auto& one : reported.items()) {
      const auto cluster = one["cluster"].text();
      const auto weight = one["weight"].integer();
      destinations.push_back(
          {one["subject"].text(), cluster, weight - std::exchange(total[cluster], weight)});
    }
    add_mapping(flows, name, from, destinations);
  }
  return flows;
}

std::string accounts_text(std::vector<std::string> names, const std::string& system) {
  std::erase_if(names, [&](const auto& name) { return !is_own_account(name, system); });
  return joined(std::move(names));
}

JetStreamOptions jetstream_options(const ConfigValue& config) {
  JetStreamOptions options;
  const auto* block = config.find("jetstream");
  if (!block) return options;
  const auto* enabled = block->is(Kind::map) ? find_any(block, {"enabled", "enable"}) : block;
  options.enabled = !enabled || (enabled->is(Kind::boolean) && enabled->as_boolean()) ||
                    base::lower(enabled->as_text()).starts_with("enable");
  const Keys stores = {"store_dir", "storedir", "store"};
  const auto outside = text_in(&config, {"store_dir", "storedir"}, kDefaultStore);
  options.store_dir = normalize_directory(text_in(block, stores, outside));
  options.encrypted = !text_in(block, {"key", "ek", "encryption_key"}).empty();
  options.max_file_store = size_in(block, {"max_file_store", "max_file"});
  options.max_memory_store = size_in(block, {"max_memory_store", "max_mem_store", "max_mem"});
  return options;
}

Settings settings_in(const ConfigValue& config) {
  Settings settings;
  settings["server_name"] = text_in(&config, {"server_name"});
  set_client_and_monitoring_addresses(settings, config);
  set_cluster(settings, config.find("cluster"));
  set_listener(settings, "gateway.listen", config.find("gateway"));
  settings["gateway.name"] = text_in(config.find("gateway"), {"name"});
  set_listener(settings, "leafnodes.listen", find_any(&config, {"leafnodes", "leaf"}));
  const auto* remotes = find_any(find_any(&config, {"leafnodes", "leaf"}), {"remotes"});
  settings["leafnodes.remotes"] = std::to_string(remotes ? remotes->items().size() : 0);
  set_listener(settings, "websocket.listen", find_any(&config, {"websocket", "ws"}));
  set_listener(settings, "mqtt.listen", config.find("mqtt"));
  set_numbers(settings, config);
  settings["tls"] = on_or_off(requires_tls(&config) && !flag_in(&config, {"allow_non_tls"}));
  settings["tls.verify"] = on_or_off(verifies_clients(&config));
  if (!has_jwts(config)) {
    const auto system = system_account_in(config);
    settings["system_account"] = system;
    settings["accounts"] = accounts_text(account_names(config), system);
  }
  if (const auto logins = logins_in(config)) settings["authorization"] = on_or_off(logins->needed);
  const auto ping = plan::duration_in(config, "ping_interval", std::chrono::minutes(2));
  settings["ping_interval"] = base::format_duration(ping);
  const auto write = plan::duration_in(config, "write_deadline", std::chrono::seconds(10));
  settings["write_deadline"] = base::format_duration(write);
  const auto jetstream = jetstream_options(config);
  settings["jetstream"] = on_or_off(jetstream.enabled);
  if (!jetstream.enabled) return settings;
  settings["jetstream.store_dir"] = jetstream.store_dir;
  settings["jetstream.domain"] = text_in(config.find("jetstream"), {"domain"});
  if (jetstream.max_file_store)
    settings["jetstream.max_file_store"] = std::to_string(*jetstream.max_file_store);
  if (jetstream.max_memory_store)
    settings["jetstream.max_memory_store"] = std::to_string(*jetstream.max_memory_store);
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
    settings["cluster.routes"] = joined(cluster.urls);
    // A server that does not know other servers does not report this list.
    if (varz.remotes.value_or(0) > 0)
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
  const std::int64_t reported_numbers[] = {varz.max_connections,
                                           varz.max_subscriptions,
                                           varz.max_payload,
                                           varz.max_pending,
                                           varz.max_control_line,
                                           varz.ping_max};
  for (std::size_t i = 0; i < std::size(reported_numbers); ++i) {
    const auto& [key, spellings, fallback] = numbers()[i];
    if (reported_numbers[i] != 0 || fallback == 0)
      settings[key] = std::to_string(reported_numbers[i]);
  }
  settings["tls"] = on_or_off(varz.tls_required);
  settings["tls.verify"] = on_or_off(varz.tls_verify);
  settings["authorization"] = on_or_off(varz.auth_required);
  if (!varz.system_account.empty()) settings["system_account"] = varz.system_account;
  settings["ping_interval"] = base::format_duration(varz.ping_interval);
  settings["write_deadline"] = base::format_duration(varz.write_deadline);
  settings["jetstream"] = on_or_off(cluster::has_jetstream(sample));
  // 2.9 reports the values of its first request, which may have been too early.
  const auto& config = varz.jetstream["config"];
  const auto store = config["store_dir"].text();
  if (store.empty()) return settings;
  settings["jetstream.store_dir"] = normalize_directory(store_of_server(store));
  settings["jetstream.domain"] = cluster::domain_of(sample);
  settings["jetstream.max_file_store"] = std::to_string(config["max_storage"].unsigned_integer());
  settings["jetstream.max_memory_store"] = std::to_string(config["max_memory"].unsigned_integer());
  return settings;
}

std::optional<Logins> logins_in(const ConfigValue& config) {
  const auto* authorization = config.find("authorization");
  const auto* tls = config.find("tls");
  if (has_jwts(config) || find_any(authorization, {"auth_callout", "auth_hook"}) ||
      flag_in(tls, {"verify_and_map"}))
    return std::nullopt;
  Logins logins;
  add_user(logins, authorization, nats::kGlobalAccount);
  logins.token = find_any(authorization, {"token"}) != nullptr;
  add_users(logins, find_any(authorization, {"users"}), nats::kGlobalAccount);
  const auto system = system_account_in(config);
  if (const auto* accounts = config.find("accounts")) {
    for (const auto& account : accounts->fields())
      add_users(logins, find_any(&account.value, {"users", "nkeys"}), account.key);
  }
  const bool only_system =
      !logins.token && std::all_of(logins.accounts.begin(),
                                   logins.accounts.end(),
                                   [&](const auto& user) { return user.second == system; });
  logins.needed = logins.token || !logins.accounts.empty();
  const auto no_auth_user = logins.accounts.find(text_in(&config, {"no_auth_user"}));
  if (no_auth_user != logins.accounts.end()) {
    logins.anonymous = no_auth_user->second;
  } else if (only_system) {
    logins.anonymous = nats::kGlobalAccount;
  }
  return logins;
}

std::string account_of(const nats::ConnInfo& client) {
  return client.account.empty() ? "$G" : client.account;
}

std::optional<std::string> next_account(const nats::ConnInfo& client, const Logins& logins) {
  if (!logins.needed) return "$G";
  if (client.authorized_user.empty() || is_generated_user(client.authorized_user))
    return logins.anonymous;
  const auto user = logins.accounts.find(client.authorized_user);
  if (user != logins.accounts.end()) return user->second;
  return std::nullopt;
}

std::optional<std::map<std::string, AccountLimits>> jetstream_accounts(const ConfigValue& config) {
  if (has_jwts(config)) return std::nullopt;
  std::map<std::string, AccountLimits> result;
  const auto system = system_account_in(config);
  const auto names = account_names(config);
  const bool global = std::none_of(
      names.begin(), names.end(), [&](const auto& name) { return is_own_account(name, system); });
  if (global) result[nats::kGlobalAccount];
  const auto* accounts = config.find("accounts");
  if (!accounts) return result;
  for (const auto& account : accounts->fields()) {
    const auto* block = account.value.find("jetstream");
    if (!block) continue;
    auto one = ConfigValue::map();
    one.set("jetstream", *block);
    if (!jetstream_options(one).enabled) continue;
    result[account.key] = {
        .file = size_in(block, {"max_store", "max_file", "max_disk", "store", "disk"}),
        .memory = size_in(block, {"max_memory", "max_mem", "mem", "memory"})};
  }
  return result;
}

}  // namespace config
