// SPDX-License-Identifier: Apache-2.0
#include "config/config_editor.h"

#include "base/text.h"
#include "config/key_paths.h"
#include "nats/nkey.h"
#include "nats/protocol.h"

#include <algorithm>
#include <array>
#include <set>
#include <string_view>

namespace config {

using nats::ConfigValue;

namespace {

constexpr int kDefaultLeafPort = 7422;

constexpr auto kPathKeys =
    std::to_array<std::string_view>({"cert_file", "key_file", "ca_file", "store_dir", "dir"});

// Blocks whose keys are chosen by users and which contain no paths.
constexpr auto kBlocksWithoutPaths =
    std::to_array<std::string_view>({"accounts", "mappings", "resolver_preload"});

// Includes aliases, because keys are not normalized in blocks that are assigned to variables.
constexpr auto kSecretKeys = std::to_array<std::string_view>({"password",
                                                              "pass",
                                                              "token",
                                                              "key",
                                                              "ek",
                                                              "encryption_key",
                                                              "prev_key",
                                                              "prev_ek",
                                                              "prev_encryption_key",
                                                              "encryption_password",
                                                              "srk_password",
                                                              "seed",
                                                              "xkey_seed"});

// Calls `edit` for each block that may contain paths.
void for_each_block(ConfigValue& value, const std::function<void(ConfigValue&)>& edit) {
  if (value.is(ConfigValue::Kind::map)) edit(value);
  for (auto& item : value.items())
    for_each_block(item, edit);
  for (auto& field : value.fields()) {
    if (!std::ranges::contains(kBlocksWithoutPaths, field.key)) for_each_block(field.value, edit);
  }
}

nats::Url first_url_in(const ConfigValue& value) {
  const auto urls = urls_in(value);
  return urls.empty() ? nats::Url() : urls.front();
}

// Returns a URL for each address, with the scheme and credentials of `url`.
ConfigValue urls_for_addresses(nats::Url url, const Addresses& addresses) {
  // Reset an invalid scheme such as "//example.net/", which nats-server would parse as the host.
  if (url.scheme != base::url_encode(url.scheme)) url.scheme = "nats";
  auto urls = ConfigValue::list();
  for (const auto& address : addresses) {
    url.host = address.host;
    url.port = address.port;
    urls.items().push_back(ConfigValue::text(url.text()));
  }
  return urls;
}

ConfigValue redirect_remote(ConfigValue remote, const Addresses& addresses) {
  put(remote, "urls", urls_for_addresses(first_url_in(remote), addresses));
  remote.remove("url");
  return remote;
}

void append_item(ConfigValue& block, std::string_view path, ConfigValue item) {
  auto items = value_at(block, path).items();
  items.push_back(std::move(item));
  put(block, path, ConfigValue::list(std::move(items)));
}

ConfigValue make_user(const std::string& name, const std::string& password) {
  auto user = ConfigValue::map();
  put(user, "user", name);
  put(user, "password", password);
  return user;
}

// "nats://user:password@host" -> "nats://user:removed@host". A user without a password is a token.
std::string without_password(const std::string& text) {
  if (!text.contains("://") || !text.contains('@')) return text;
  auto url = nats::Url::parse(text);
  if (!url) return kRemovedSecret;  // such as a password with a slash
  if (!url->has_user) return text;
  (url->has_password ? url->password : url->user) = kRemovedSecret;
  return url->text();
}

// `secrets` receives the removed values.
void remove_secret_values(ConfigValue& value, bool is_secret, std::set<std::string>& secrets) {
  for (auto& item : value.items())
    remove_secret_values(item, is_secret, secrets);
  for (auto& field : value.fields())
    remove_secret_values(
        field.value, std::ranges::contains(kSecretKeys, base::lower(field.key)), secrets);
  if (value.is(ConfigValue::Kind::list) || value.is(ConfigValue::Kind::map)) return;
  const auto text = text_at(value, "");  // a password may look like a number
  const auto kept = is_secret || nats::seed_in(text) ? kRemovedSecret : without_password(text);
  if (kept == text) return;
  if (!text.empty()) secrets.insert(text);
  value = ConfigValue::text(kept);
}

// Redacts variables by value, because their names do not show whether they hold a secret.
void remove_secret_variables(ConfigValue& value, const std::set<std::string>& secrets) {
  for (auto& item : value.items())
    remove_secret_variables(item, secrets);
  for (auto& field : value.fields()) {
    if (field.used_as_variable && secrets.contains(text_at(field.value, "")))
      field.value = ConfigValue::text(kRemovedSecret);
    remove_secret_variables(field.value, secrets);
  }
}

// Gives removed secrets the format that nats-server validates, and adds their keys to `keys`.
void format_removed_secrets(ConfigValue& value,
                            const std::string& key,
                            std::set<std::string>& keys) {
  for (auto& item : value.items())
    format_removed_secrets(item, key, keys);
  for (auto& field : value.fields())
    format_removed_secrets(field.value, field.used_as_variable ? "" : field.key, keys);
  if (key.empty() || value != ConfigValue::text(kRemovedSecret)) return;
  keys.insert(key);
  const auto pair = nats::make_nkey(nats::NkeyKind::user);
  if (key == "nkey" || key == "seed") value = ConfigValue::text(pair.seed);
  if (key == "key") value = ConfigValue::text(pair.public_key);  // of a trusted proxy
}

// See ConfigEditor::fill_in(). `other` is null if it has no value at `path`.
void fill_in_values(ConfigValue& value,
                    const ConfigValue* other,
                    const ConfigValue& marker,
                    const std::string& path,
                    std::set<std::string>& missing) {
  if (value == marker) {
    if (other == nullptr) missing.insert(path);
    if (other != nullptr) value = *other;
    return;
  }
  for (std::size_t i = 0; i < value.items().size(); ++i) {
    const bool has_item = other != nullptr && i < other->items().size();
    fill_in_values(
        value.items()[i], has_item ? &other->items()[i] : nullptr, marker, path, missing);
  }
  for (auto& field : value.fields()) {
    fill_in_values(field.value,
                   other == nullptr ? nullptr : other->find(field.key),
                   marker,
                   path.empty() ? field.key : path + "." + field.key,
                   missing);
  }
}

}  // namespace

void ConfigEditor::set_name(const std::string& name) {
  put(tree_, "server_name", name);
}

void ConfigEditor::set_cluster_name(const std::string& name) {
  put(tree_, "cluster.name", name);
}

void ConfigEditor::set_tags(const std::vector<std::string>& tags) {
  tree_.remove("server_tags");
  for (const auto& tag : tags)
    append_item(tree_, "server_tags", ConfigValue::text(tag));
}

void ConfigEditor::set_lame_duck(const LameDuck& lame_duck) {
  put(tree_, "lame_duck_duration", base::format_duration(lame_duck.duration));
  put(tree_, "lame_duck_grace_period", base::format_duration(lame_duck.grace));
}

void ConfigEditor::remove_outputs() {
  erase_keys(tree_, {"http", "https", "http_port", "https_port", "http_base_path", "prof_port"});
  erase_keys(tree_, {"log_file", "log_size_limit", "log_max_num", "syslog", "remote_syslog"});
  erase_keys(tree_, {"pid_file", "ports_file_dir"});
}

Confinement ConfigEditor::confine(const std::filesystem::path& directory, TlsFiles tls_files) {
  return config::confine(tree_, directory, tls_files);
}

void ConfigEditor::replace_paths(const Replace& replace) {
  const auto replace_in = [](ConfigValue& tree, const Replace& new_path) {
    for_each_block(tree, [&](ConfigValue& block) {
      for (const auto key : kPathKeys) {
        auto* path = block.find(key);
        if (path && path->is(ConfigValue::Kind::text))
          *path = ConfigValue::text(new_path(path->as_text()));
      }
    });
  };
  std::map<std::string, std::string> replaced;
  replace_in(tree_, [&](const std::string& path) { return replaced[path] = replace(path); });
  // A path that differs between the two trees counts as set by a flag.
  replace_in(tree_without_flags_, [&](const std::string& path) {
    return replaced.contains(path) ? replaced.at(path) : path;
  });
}

void ConfigEditor::remove_secrets() {
  std::set<std::string> secrets;
  remove_secret_values(tree_, false, secrets);
  remove_secret_variables(tree_, secrets);
}

std::set<std::string> ConfigEditor::use_placeholders() {
  remove_secrets();
  auto keys = replace_host_references(tree_);
  format_removed_secrets(tree_, "", keys);
  return keys;
}

std::set<std::string> ConfigEditor::fill_in(const std::string& marker, const ServerConfig& other) {
  std::set<std::string> missing;
  fill_in_values(tree_, &other.tree(), ConfigValue::text(marker), "", missing);
  return missing;
}

void ConfigEditor::succeed(ServerConfig current,
                           std::map<std::filesystem::path, std::string> new_files) {
  config_.replaced_ = std::make_shared<const ServerConfig>(std::move(current));
  config_.new_files_ = std::move(new_files);
}

void ConfigEditor::listen_on(Listener listener, const nats::HostPort& address) {
  auto& block = block_at(tree_, block_of(listener));
  erase_keys(block, {"host", "port", "advertise", "client_advertise"});
  put(block, "listen", address.text());
}

void ConfigEditor::stop_listening(Listener listener) {
  if (auto* block = tree_.find(block_of(listener)))
    erase_keys(*block, {"listen", "host", "port", "advertise"});
}

void ConfigEditor::advertise(Listener listener, const nats::HostPort& address) {
  const auto* key = listener == Listener::clients ? "client_advertise" : "advertise";
  put(block_at(tree_, block_of(listener)), key, address.text());
}

void ConfigEditor::remove(Listener listener) {
  tree_.remove(block_of(listener));
}

void ConfigEditor::monitor_on(const nats::HostPort& address) {
  put(tree_, "http", address.text());
}

void ConfigEditor::monitor_with_tls_on(const nats::HostPort& address) {
  put(tree_, "https", address.text());
}

void ConfigEditor::set_routes(const Addresses& routes) {
  auto url = first_url_in(value_at(tree_, "cluster.routes"));
  // This is how a server spells the URL of a peer that has dialed it. Before 2.14.6, a route may end
  // up with that URL, and is dialed again only if the config has exactly the same one.
  // Source: nats-server server/route.go, processRouteInfo, handleDuplicateRoute and routeStillValid.
  url.scheme = "nats-route";
  url.path = "/";
  if (const auto user = text_at(tree_, "cluster.authorization.user"); !user.empty()) {
    url.user = user;
    url.password = text_at(tree_, "cluster.authorization.password");
    url.has_user = url.has_password = true;
  }
  put(tree_, "cluster.routes", urls_for_addresses(url, routes));
}

void ConfigEditor::hide_from_clients() {
  put(tree_, "cluster.no_advertise", ConfigValue::boolean(true));
}

void ConfigEditor::set_gateways(const std::map<std::string, Addresses>& clusters) {
  auto gateways = ConfigValue::list();
  for (const auto& [cluster, addresses] : clusters) {
    auto gateway = ConfigValue::map();
    for (const auto& previous : value_at(tree_, "gateway.gateways").items()) {
      if (text_at(previous, "name") == cluster) gateway = previous;
    }
    put(gateway, "name", cluster);
    gateways.items().push_back(redirect_remote(gateway, addresses));
  }
  put(tree_, "gateway.gateways", std::move(gateways));
}

void ConfigEditor::redirect_leaf_remotes(
    const std::function<Addresses(const Addresses&)>& redirect) {
  if (!has_key(tree_, "leafnodes.remotes")) return;
  auto remotes = ConfigValue::list();
  for (const auto& remote : value_at(tree_, "leafnodes.remotes").items()) {
    Addresses previous;
    for (const auto& url : urls_in(remote))
      previous.push_back({url.host, url.port == 0 ? kDefaultLeafPort : url.port});
    if (const auto next = redirect(previous); !next.empty())
      remotes.items().push_back(redirect_remote(remote, next));
  }
  put(tree_, "leafnodes.remotes", std::move(remotes));
}

void ConfigEditor::replace_certificates(const std::map<std::string, KeyPair>& replacements) {
  for_each_block(tree_, [&](ConfigValue& block) {
    block.remove("pinned_certs");
    const auto replacement = replacements.find(text_at(block, "cert_file"));
    if (replacement == replacements.end()) return;
    put(block, "cert_file", replacement->second.cert_file);
    put(block, "key_file", replacement->second.key_file);
  });
}

void ConfigEditor::replace_ca_files(const std::string& ca_file) {
  for_each_block(tree_, [&](ConfigValue& block) {
    if (auto* path = block.find("ca_file")) *path = ConfigValue::text(ca_file);
  });
}

void ConfigEditor::replace_client_tls(const KeyPair& pair) {
  if (!tree_.remove("tls")) return;
  put(tree_, "tls.cert_file", pair.cert_file);
  put(tree_, "tls.key_file", pair.key_file);
}

void ConfigEditor::add_account(const std::string& account) {
  if (!std::ranges::contains(config_.accounts(), account))
    block_at(tree_, "accounts").set(account, ConfigValue::map());
}

bool ConfigEditor::add_user(const std::string& account,
                            const std::string& name,
                            const std::string& password) {
  ConfigValue* block = nullptr;
  if (std::ranges::contains(config_.accounts(), account)) {
    auto& accounts = block_at(tree_, "accounts").fields();
    block = &std::ranges::find(accounts, account, &nats::ConfigField::key)->value;
  } else if (account == nats::kGlobalAccount &&
             (has_key(tree_, "authorization") || has_key(tree_, "accounts"))) {
    // Convert a single user into the first entry of a user list.
    block = &block_at(tree_, "authorization");
    if (const auto single = text_at(*block, "user"); !single.empty())
      append_item(*block, "users", make_user(single, text_at(*block, "password")));
    erase_keys(*block, {"user", "password", "token"});
  } else {
    return false;
  }

  auto user = make_user(name, password);
  put(user, "permissions.publish", ">");  // overrides the default permissions
  put(user, "permissions.subscribe", ">");
  append_item(*block, "users", std::move(user));
  if (has_key(tree_, "authorization.auth_callout.auth_users"))
    append_item(tree_, "authorization.auth_callout.auth_users", ConfigValue::text(name));
  return true;
}

void ConfigEditor::set_no_auth_user(const std::string& name, bool is_refused) {
  put(tree_, "no_auth_user", name);
  for (auto& user : block_at(tree_, "authorization").find("users")->items()) {
    if (is_refused && text_at(user, "user") == name)
      append_item(user, "allowed_connection_types", ConfigValue::text("MQTT"));
  }
}

void ConfigEditor::remove_users() {
  erase_keys(tree_, {"authorization", "no_auth_user"});
  if (auto* accounts = tree_.find("accounts")) {
    for (auto& account : accounts->fields())
      account.value.remove("users");
  }
}

void ConfigEditor::replace_operators(const Replace& replace) {
  auto* operators = tree_.find("operator");
  if (!operators) return;
  if (operators->is(ConfigValue::Kind::text))
    *operators = ConfigValue::text(replace(operators->as_text()));
  for (auto& item : operators->items())
    item = ConfigValue::text(replace(item.as_text()));
}

void ConfigEditor::set_operator(const std::string& jwt) {
  tree_.remove("trusted_keys");
  put(tree_, "operator", jwt);
}

void ConfigEditor::preload_account(const std::string& public_key, const std::string& jwt) {
  block_at(tree_, "resolver_preload").set(public_key, ConfigValue::text(jwt));
}

void ConfigEditor::set_account_directory(const std::string& directory) {
  if (has_key(tree_, "resolver.dir")) put(tree_, "resolver.dir", directory);
}

void ConfigEditor::remove_remote_resolver() {
  if (!text_at(tree_, "resolver").empty()) put(tree_, "resolver", "MEMORY");
}

void ConfigEditor::remove_jetstream() {
  const auto domain = text_at(tree_, "jetstream.domain");
  erase_keys(tree_, {"jetstream", "store_dir"});
  if (domain.empty()) return;
  // The server that a client is connected to maps $JS.DOMAIN.API to $JS.API, even without JetStream.
  // Source: nats-server server/jetstream.go, enableAllJetStreamServiceImportsAndMappings.
  put(tree_, "jetstream.enabled", ConfigValue::boolean(false));
  put(tree_, "jetstream.domain", domain);
}

void ConfigEditor::set_store(const std::string& directory, const StorageLimits& defaults) {
  const auto jetstream = config_.jetstream();
  erase_keys(tree_, {"store_dir", "jetstream.store_dir"});
  if (!jetstream.enabled) return;
  put(tree_, "jetstream.store_dir", directory);
  const auto set_limit = [&](const char* path, std::uint64_t bytes) {
    put(tree_, path, ConfigValue::integer(static_cast<std::int64_t>(bytes)));
  };
  if (!jetstream.limits.file && defaults.file)
    set_limit("jetstream.max_file_store", *defaults.file);
  if (!jetstream.limits.memory && defaults.memory)
    set_limit("jetstream.max_memory_store", *defaults.memory);
}

}  // namespace config
