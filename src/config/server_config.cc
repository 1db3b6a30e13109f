// SPDX-License-Identifier: Apache-2.0
#include "config/server_config.h"

#include "base/text.h"
#include "config/key_paths.h"
#include "config/known_keys.h"
#include "config/server_args.h"
#include "nats/config_writer.h"
#include "nats/protocol.h"

#include <algorithm>
#include <filesystem>
#include <string_view>

namespace config {

using nats::ConfigValue;
using nats::HostPort;

namespace {

constexpr int kDefaultClientPort = 4222;

// Parses 1000 or "10M", whose units are powers of 1024. Source: getStorageSize.
std::optional<std::uint64_t> size_at(const ConfigValue& block, std::string_view key) {
  auto text = text_at(block, key);
  if (text.empty()) return std::nullopt;
  const auto unit = std::string_view("KMGT").find(text.back());
  if (unit != std::string_view::npos) text.pop_back();
  const auto number = base::parse_int(text);
  if (!number || *number < 0) return std::nullopt;
  const auto shift = unit == std::string_view::npos ? 0U : 10U * (static_cast<unsigned>(unit) + 1);
  return static_cast<std::uint64_t>(*number) << shift;
}

// The keys that make up an address. If they contradict each other, the last one applies.
struct AddressKeys {
  std::string_view address = "listen";
  std::string_view port = "port";
  std::string_view host = "host";
};

HostPort address_in(const ConfigValue& block, HostPort address, const AddressKeys& keys = {}) {
  for (const auto& field : block.fields()) {
    const auto key = base::lower(field.key);
    const auto text = text_at(field.value, "");
    if (key == keys.host) address.host = text;
    if (key != keys.address && key != keys.port) continue;
    if (const auto port = base::parse_int(text)) {
      address.port = static_cast<int>(*port);
    } else if (text.ends_with(":-1")) {
      address.port = -1;
    } else if (const auto parsed = HostPort::parse(text)) {
      address = {parsed->host.empty() ? address.host : parsed->host, parsed->port};
    }
  }
  return address;
}

void collect_files(const ConfigValue& value,
                   std::string_view key,
                   std::vector<std::string>& files) {
  if (const auto file = text_at(value, key); !file.empty()) files.push_back(file);
  for (const auto& item : value.items())
    collect_files(item, key, files);
  for (const auto& field : value.fields())
    collect_files(field.value, key, files);
}

std::optional<TlsOptions> tls_in(const ConfigValue& block) {
  const auto& tls = value_at(block, "tls");
  if (!tls.is(ConfigValue::Kind::map)) return std::nullopt;
  TlsOptions options{.key_file = text_at(tls, "key_file"),
                     .ca_file = text_at(tls, "ca_file"),
                     .insecure = value_at(tls, "insecure").as_boolean()};
  collect_files(tls, "cert_file", options.certificates);
  for (const auto* key : {"verify", "verify_and_map", "verify_cert_and_check_known_urls"})
    options.verifies = options.verifies || value_at(tls, key).as_boolean();
  // With a string value such as "auto", the server accepts both TLS-first and INFO-first clients.
  const auto& first = value_at(tls, "handshake_first");
  options.handshake_first = first.as_boolean() || !first.as_text().empty();
  return options;
}

// For the server or an account: `jetstream: enabled`, `jetstream: true`, or a block.
bool enables_jetstream(const ConfigValue& block) {
  const auto& jetstream = value_at(block, "jetstream");
  const auto* flag = jetstream.is(ConfigValue::Kind::map) ? jetstream.find("enabled") : &jetstream;
  return !flag || flag->as_boolean() || base::lower(flag->as_text()).starts_with("enable");
}

// Leaves out variables, which may also be defined in the accounts block.
std::vector<const nats::ConfigField*> account_fields(const ConfigValue& tree) {
  std::vector<const nats::ConfigField*> accounts;
  for (const auto& field : value_at(tree, "accounts").fields()) {
    if (!field.used_as_variable) accounts.push_back(&field);
  }
  return accounts;
}

void add_credentials(AuthSettings& credentials,
                     const ConfigValue& user,
                     const std::string& account) {
  const auto name = text_at(user, "user", text_at(user, "nkey"));
  if (!name.empty()) credentials.accounts[name] = account;
  const auto secret = text_at(user, name.empty() ? "token" : "password");
  credentials.has_bcrypt_hash |= is_bcrypt_hash(secret);
  if (!secret.empty() && !is_bcrypt_hash(secret)) credentials.passwords[name] = secret;
}

}  // namespace

std::string block_of(Listener listener) {
  constexpr const char* kBlocks[] = {"", "cluster", "gateway", "leafnodes", "websocket", "mqtt"};
  return kBlocks[static_cast<int>(listener)];
}

bool is_bcrypt_hash(const std::string& secret) {
  return secret.starts_with("$2") && secret.find('$', 2) == 3;
}

bool is_application_account(const std::string& account, const std::string& system_account) {
  return account != nats::kGlobalAccount && account != nats::kSystemAccount &&
         account != system_account;
}

ServerConfig::ServerConfig(ConfigValue file, const std::vector<std::string>& args)
    : tree_(std::move(file)) {
  replace_aliases(tree_);
  tree_without_flags_ = tree_;
  apply_arguments(tree_, args);
}

std::string ServerConfig::text() const {
  return nats::write_config(tree_);
}

std::string ServerConfig::name() const {
  return text_at(tree_, "server_name");
}

std::string ServerConfig::cluster_name() const {
  return text_at(tree_, "cluster.name", text_at(tree_, "gateway.name"));
}

std::vector<nats::Url> ServerConfig::route_credentials() const {
  std::vector<nats::Url> credentials;
  const auto add = [&](const std::string& user, const std::string& password) {
    const auto is_same = [&](const nats::Url& known) {
      return known.user == user && known.password == password;
    };
    if (!password.empty() && !is_bcrypt_hash(password) &&
        std::ranges::none_of(credentials, is_same))
      credentials.push_back({.user = user, .password = password});
  };
  add(text_at(tree_, "cluster.authorization.user"),
      text_at(tree_, "cluster.authorization.password"));
  for (const auto& url : routes())
    add(url.user, url.password);
  return credentials;
}

std::vector<nats::Url> ServerConfig::routes() const {
  return urls_in(value_at(tree_, "cluster.routes"));
}

std::vector<std::string> ServerConfig::tags() const {
  std::vector<std::string> tags;
  for (const auto& tag : value_at(tree_, "server_tags").items())
    tags.push_back(tag.as_text());
  return tags;
}

std::optional<bool> ServerConfig::feature_flag(const std::string& name) const {
  const auto* value = value_at(tree_, "feature_flags").find(name);
  return value ? std::optional(value->as_boolean()) : std::nullopt;
}

LameDuck ServerConfig::lame_duck() const {
  const LameDuck defaults;
  return {.duration = duration("lame_duck_duration", defaults.duration),
          .grace = duration("lame_duck_grace_period", defaults.grace)};
}

base::nanoseconds ServerConfig::duration(const std::string& key, base::nanoseconds fallback) const {
  const auto& value = value_at(tree_, key);
  if (value.is(ConfigValue::Kind::integer)) return std::chrono::seconds(value.as_integer());
  const auto parsed = base::parse_duration(value.as_text());
  return parsed ? *parsed : fallback;
}

std::string ServerConfig::log_file() const {
  return text_at(tree_, "log_file");
}

std::string ServerConfig::pid_file() const {
  return text_at(tree_, "pid_file");
}

std::vector<std::string> ServerConfig::output_files() const {
  std::vector<std::string> paths = {log_file(), pid_file()};
  std::erase(paths, "");
  return paths;
}

bool ServerConfig::has(Listener listener) const {
  return value_at(tree_, block_of(listener)).is(ConfigValue::Kind::map);
}

HostPort ServerConfig::address(Listener listener) const {
  const int port = listener == Listener::clients ? kDefaultClientPort : 0;
  return address_in(value_at(tree_, block_of(listener)), {nats::kDefaultHost, port});
}

HostPort ServerConfig::http_address() const {
  return address_in(tree_, {address(Listener::clients).host, 0}, {"http", "http_port", ""});
}

HostPort ServerConfig::https_address() const {
  return address_in(tree_, {address(Listener::clients).host, 0}, {"https", "https_port", ""});
}

std::string ServerConfig::http_base_path() const {
  return text_at(tree_, "http_base_path");
}

std::optional<HostPort> ServerConfig::advertised(Listener listener) const {
  const auto& value = value_at(
      tree_,
      listener == Listener::clients ? "client_advertise" : block_of(listener) + ".advertise");
  const auto text =
      text_at(value.items().empty() ? value : value.items().front(), "");  // a list from 2.16
  const auto parsed = HostPort::parse(text, address(listener).port);
  return !text.empty() && parsed ? std::optional(*parsed) : std::nullopt;
}

std::vector<std::string> ServerConfig::gateways() const {
  std::vector<std::string> clusters;
  for (const auto& gateway : value_at(tree_, "gateway.gateways").items())
    clusters.push_back(text_at(gateway, "name"));
  return clusters;
}

std::optional<TlsOptions> ServerConfig::tls(Listener listener) const {
  return tls_in(value_at(tree_, block_of(listener)));
}

std::vector<TlsOptions> ServerConfig::tls_of_remotes() const {
  std::vector<TlsOptions> all;
  for (const auto* path : {"gateway.gateways", "leafnodes.remotes"}) {
    for (const auto& remote : value_at(tree_, path).items()) {
      if (const auto options = tls_in(remote)) all.push_back(*options);
    }
  }
  return all;
}

std::set<std::string> ServerConfig::certificate_files() const {
  std::vector<std::string> paths;
  collect_files(tree_, "cert_file", paths);
  return {paths.begin(), paths.end()};
}

std::set<std::string> ServerConfig::tls_files() const {
  std::vector<std::string> paths;
  for (const auto* key : {"cert_file", "key_file", "ca_file"})
    collect_files(tree_, key, paths);
  return {paths.begin(), paths.end()};
}

bool ServerConfig::is_operator_mode() const {
  return has_key(tree_, "operator") || has_key(tree_, "trusted_keys");
}

std::string ServerConfig::operator_jwt() const {
  const auto& value = value_at(tree_, "operator");
  return (value.items().empty() ? value : value.items().front()).as_text();
}

std::string ServerConfig::account_directory() const {
  return text_at(tree_, "resolver.dir");
}

std::map<std::string, std::string> ServerConfig::preloaded_accounts() const {
  std::map<std::string, std::string> jwts;
  for (const auto& field : value_at(tree_, "resolver_preload").fields())
    jwts[field.key] = field.value.as_text();
  return jwts;
}

std::vector<std::string> ServerConfig::accounts() const {
  std::vector<std::string> names;
  for (const auto* account : account_fields(tree_))
    names.push_back(account->key);
  return names;
}

std::string ServerConfig::system_account() const {
  return text_at(tree_, "system_account", nats::kSystemAccount);
}

std::string ServerConfig::client_account() const {
  if (has_key(tree_, "authorization.users")) return nats::kGlobalAccount;
  for (const auto& account : value_at(tree_, "resolver_preload").fields()) {
    if (account.key != system_account()) return account.key;
  }
  for (const auto* account : account_fields(tree_)) {
    if (account->key != system_account() && has_key(account->value, "users")) return account->key;
  }
  return nats::kGlobalAccount;
}

bool ServerConfig::has_no_auth_user() const {
  return has_key(tree_, "no_auth_user");
}

bool ServerConfig::has_token() const {
  return has_key(tree_, "authorization.token");
}

std::optional<AuthSettings> ServerConfig::client_auth() const {
  if (is_operator_mode() || has_key(tree_, "authorization.auth_callout") ||
      value_at(tree_, "tls.verify_and_map").as_boolean())
    return std::nullopt;

  AuthSettings result{.token = has_token()};
  add_credentials(result, value_at(tree_, "authorization"), nats::kGlobalAccount);
  for (const auto& user : value_at(tree_, "authorization.users").items())
    add_credentials(result, user, nats::kGlobalAccount);
  for (const auto* account : account_fields(tree_)) {
    for (const auto& user : value_at(account->value, "users").items())
      add_credentials(result, user, account->key);
  }

  result.needed = result.token || !result.accounts.empty();
  const auto no_auth_user = result.accounts.find(text_at(tree_, "no_auth_user"));
  const auto is_system_user = [&](const auto& user) { return user.second == system_account(); };
  if (no_auth_user != result.accounts.end()) {
    result.anonymous = no_auth_user->second;
  } else if (!result.token && std::ranges::all_of(result.accounts, is_system_user)) {
    result.anonymous = nats::kGlobalAccount;
  }
  return result;
}

std::optional<AuthSettings> ServerConfig::leaf_node_auth() const {
  if (is_operator_mode() || value_at(tree_, "leafnodes.tls.verify_and_map").as_boolean())
    return std::nullopt;
  const auto& own = value_at(tree_, "leafnodes.authorization");
  AuthSettings result{.needed = true};
  add_credentials(result, own, text_at(own, "account", nats::kGlobalAccount));
  for (const auto& user : value_at(own, "users").items())
    add_credentials(result, user, text_at(user, "account", nats::kGlobalAccount));
  return result.accounts.empty() ? client_auth() : result;
}

bool ServerConfig::has_temporary_store() const {
  return jetstream().enabled && !has_key(tree_, "store_dir") &&
         !has_key(value_at(tree_, "jetstream"), "store_dir");
}

// Source: nats-server server/jetstream.go, dynJetStreamConfig
void ServerConfig::set_temporary_directory(const std::filesystem::path& directory) {
  const auto store = (directory / "nats").lexically_normal();
  default_store_ = store / "jetstream" == kDefaultStore ? kDefaultStore : store.string();
}

JetStreamOptions ServerConfig::jetstream() const {
  if (!has_key(tree_, "jetstream")) return {};
  const auto& block = value_at(tree_, "jetstream");
  const std::filesystem::path store =
      text_at(block, "store_dir", text_at(tree_, "store_dir", default_store_));
  return {.enabled = enables_jetstream(tree_),
          .key = text_at(block, "key"),
          .previous_key = text_at(block, "prev_key"),
          .store_dir = store.lexically_normal().string(),
          .limits = {size_at(block, "max_file_store"), size_at(block, "max_memory_store")},
          .strict = has_key(block, "strict") ? std::optional(value_at(block, "strict").as_boolean())
                                             : std::nullopt};
}

std::optional<std::map<std::string, StorageLimits>> ServerConfig::jetstream_accounts() const {
  if (is_operator_mode()) return std::nullopt;
  std::map<std::string, StorageLimits> result;
  bool has_applications = false;
  for (const auto* account : account_fields(tree_)) {
    has_applications = has_applications || is_application_account(account->key, system_account());
    if (!enables_jetstream(account->value)) continue;
    result[account->key] = {size_at(account->value, "jetstream.max_file"),
                            size_at(account->value, "jetstream.max_memory")};
  }
  if (!has_applications) result.try_emplace(nats::kGlobalAccount);
  return result;
}

}  // namespace config
