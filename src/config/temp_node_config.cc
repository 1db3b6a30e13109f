// SPDX-License-Identifier: Apache-2.0
#include "config/temp_node_config.h"

#include "base/text.h"
#include "cluster/temp_node_access.h"
#include "config/server_config.h"
#include "gates/auth_comparison.h"
#include "nats/config_writer.h"
#include "nats/nkey.h"
#include "nats/protocol.h"
#include "nats/url.h"
#include "net/host_names.h"
#include "platform/platform.h"

#include <algorithm>
#include <array>

#include <arpa/inet.h>
#include <fmt/core.h>

namespace config {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;
using nats::ConfigValue;

// Keys that are specific to a member, including alternative names. Source: nats-server
// server/opts.go.
constexpr auto kMemberKeys = std::to_array<std::string_view>({"server_name",
                                                              "listen",
                                                              "host",
                                                              "net",
                                                              "addr",
                                                              "port",
                                                              "client_advertise",
                                                              "http",
                                                              "https",
                                                              "http_port",
                                                              "https_port",
                                                              "monitor_port",
                                                              "jetstream",
                                                              "store_dir",
                                                              "pid_file",
                                                              "pidfile",
                                                              "ports_file_dir",
                                                              "log_file",
                                                              "logfile",
                                                              "log_size_limit",
                                                              "logfile_size_limit",
                                                              "log_max_num",
                                                              "logfile_max_num",
                                                              "syslog",
                                                              "remote_syslog",
                                                              "leafnodes",
                                                              "leaf",
                                                              "websocket",
                                                              "ws",
                                                              "mqtt",
                                                              "prof_port",
                                                              "server_tags",
                                                              "default_js_domain"});

constexpr auto kClusterMemberKeys = std::to_array<std::string_view>({"listen",
                                                                     "host",
                                                                     "net",
                                                                     "port",
                                                                     "advertise",
                                                                     "cluster_advertise",
                                                                     "routes",
                                                                     "connect_retries"});

constexpr auto kGatewayMemberKeys =
    std::to_array<std::string_view>({"listen", "host", "net", "port", "advertise"});

constexpr int kAnyPort = -1;

std::string text_of(const ConfigValue* map, std::string_view key, std::string_view other) {
  if (!map) return {};
  const auto* value = map->find(key);
  if (!value) value = map->find(other);
  return value ? value->as_text() : "";
}

// Returns an IPv4 address in IPv6 notation, other hosts unchanged. If a discovered server has the
// same host and port as a configured route, nats-server does not connect to it immediately, but
// waits up to a second for the route's timer; until then, messages published on a restarted member
// do not reach the temporary node's clients. With another notation it connects immediately, and
// detects the duplicate route by the server ID. Source: nats-server server/route.go
// (hasThisRouteConfigured)
std::string ipv6_notation(const std::string& host) {
  in_addr address{};
  return ::inet_pton(AF_INET, host.c_str(), &address) == 1 ? "::ffff:" + host : host;
}

ConfigValue routes_to(const std::vector<const plan::Node*>& members, const ConfigValue* login) {
  std::vector<ConfigValue> routes;
  for (const auto* member : members) {
    const auto route = net::resolved(member->route);
    nats::Url url{.scheme = "nats-route", .host = ipv6_notation(route.host), .port = route.port};
    url.user = text_of(login, "user", "username");
    url.password = text_of(login, "password", "pass");
    url.has_user = !url.user.empty();
    url.has_password = url.has_user;
    routes.push_back(ConfigValue::text(url.text()));
  }
  return ConfigValue::list(std::move(routes));
}

constexpr const char* kAllInterfaces = "0.0.0.0";

// A node without an address before it runs listens on all interfaces and advertises its name.
bool advertises_name(const plan::Node& node) {
  return platform::traits_of(node.executor).has_ephemeral_address;
}

ConfigValue listening(const plan::Node& node, const plan::Address& address) {
  return ConfigValue::text(
      advertises_name(node) ? plan::Address{kAllInterfaces, address.port}.text() : address.text());
}

ConfigValue cluster_of(const plan::Plan& plan, const ConfigValue& model_config) {
  const auto* old = model_config.find("cluster");
  auto cluster = old && old->is(ConfigValue::Kind::map) ? *old : ConfigValue::map();
  for (const auto key : kClusterMemberKeys)
    cluster.remove(key);
  const auto& name = plan.cluster_of(plan.temp_node->node.name);
  if (!name.empty() && !cluster.find("name")) cluster.set("name", ConfigValue::text(name));
  const auto& node = plan.temp_node->node;
  cluster.set("listen", listening(node, node.route));
  if (advertises_name(node)) cluster.set("advertise", ConfigValue::text(node.route.text()));
  auto servers = plan.nodes_of_cluster(name);
  for (const auto& excluded : plan.excluded_nodes) {
    if (plan.cluster_of(excluded.name) == name) servers.push_back(&excluded);
  }
  auto routes = routes_to(servers, cluster.find("authorization"));
  cluster.set("routes", std::move(routes));
  return cluster;
}

// Connects to the same clusters, but listens on its own port; their servers learn of it when it
// connects.
ConfigValue gateway_of(const plan::Node& node, const ConfigValue& model_config) {
  auto gateway = model_config;
  for (const auto key : kGatewayMemberKeys)
    gateway.remove(key);
  const nats::HostPort any{.host = advertises_name(node) ? kAllInterfaces : node.route.host,
                           .port = kAnyPort};
  gateway.set("listen", ConfigValue::text(any.text()));
  return gateway;
}

const plan::Node& model_of(const plan::Plan& plan) {
  const auto* model = plan.find(plan.temp_node->copy_from);
  return model ? *model : plan.nodes.front();
}

std::string text_of(const plan::Plan& plan, const ConfigValue& config) {
  const auto& temp = plan.temp_node->node;
  return fmt::format(
             "# {} of cluster '{}', generated by natsctl from the config of {}. It is deleted with "
             "the server.\n",
             temp.name,
             plan.cluster_of(temp.name),
             model_of(plan).name) +
         nats::write_config(config);
}

// Returns a list with one user, who may do everything in its account.
ConfigValue only_user(const std::string& name, const std::string& password) {
  auto permissions = ConfigValue::map();
  for (const auto* operation : {"publish", "subscribe"})
    permissions.set(operation, ConfigValue::text(">"));
  auto user = ConfigValue::map();
  user.set("user", ConfigValue::text(name));
  user.set("password", ConfigValue::text(password));
  user.set("permissions", std::move(permissions));
  return ConfigValue::list({std::move(user)});
}

// Returns the accounts of the config with all their settings, as a map: nats-server accepts a list
// of names, too.
ConfigValue accounts_in(const ConfigValue& config) {
  const auto* accounts = config.find("accounts");
  if (accounts && accounts->is(ConfigValue::Kind::map)) return *accounts;
  auto map = ConfigValue::map();
  for (const auto& name : accounts ? accounts->items() : std::vector<ConfigValue>())
    map.set(name.as_text(), ConfigValue::map());
  return map;
}

// Replaces all users by natsctl's own.
void restrict_to_natsctl_users(ConfigValue& config) {
  const auto password = nats::make_nkey(nats::NkeyKind::user).seed;
  const auto configured = text_of(&config, "system_account", "system");
  const auto system = configured.empty() ? std::string(nats::kSystemAccount) : configured;
  auto accounts = accounts_in(config);
  if (!accounts.find(system)) accounts.set(system, ConfigValue::map());
  for (auto& account : accounts.fields()) {
    if (!account.value.is(ConfigValue::Kind::map)) continue;  // a variable
    const auto name =
        account.key == system ? cluster::kAccessUser : cluster::access_user_of(account.key);
    account.value.remove("users");
    account.value.set("users", only_user(name, password));
  }
  for (const auto* key : {"accounts", "authorization", "no_auth_user", "server_tags"})
    config.remove(key);
  auto global = ConfigValue::map();
  global.set("users", only_user(cluster::access_user_of(nats::kGlobalAccount), password));
  config.set("accounts", std::move(accounts));
  config.set("authorization", std::move(global));
  config.set("server_tags", ConfigValue::list({ConfigValue::text(cluster::kAccessOnlyTag)}));
}

}  // namespace

plan::fs::path accounts_directory(const plan::Node& node) {
  // The config's directory is read-only in a Pod.
  const bool is_read_only = platform::traits_of(node.executor).has_read_only_directory;
  return (is_read_only ? plan::fs::path("/tmp/natsctl") : node.executor.dir) / "accounts";
}

Result<ConfigValue> make_temp_config(const plan::Plan& plan, const ConfigValue& model_config) {
  if (!plan.temp_node) return Error(ErrorCode::invalid, "the plan has no temporary node");
  const auto& node = plan.temp_node->node;
  auto config = ConfigValue::map();
  config.set("server_name", ConfigValue::text(node.name));
  config.set("listen", listening(node, node.client));
  if (advertises_name(node)) config.set("client_advertise", ConfigValue::text(node.client.text()));
  if (node.monitor) config.set("http", listening(node, node.monitor));
  config.set("cluster", cluster_of(plan, model_config));
  for (const auto& field : model_config.fields()) {
    const auto key = base::lower(field.key);
    const bool own = std::find(kMemberKeys.begin(), kMemberKeys.end(), key) != kMemberKeys.end();
    if (own || key == "cluster") continue;
    const bool gateway = key == "gateway" && field.value.is(ConfigValue::Kind::map);
    config.set(field.key, gateway ? gateway_of(node, field.value) : field.value).used_as_variable =
        field.used_as_variable;
  }
  if (auto* directory = resolver_directory(config))
    *directory = ConfigValue::text(accounts_directory(node).string());
  return config;
}

Result<std::string> write_temp_config(const plan::Plan& plan, const ServerConfigs& configs) {
  if (!plan.temp_node) return Error(ErrorCode::invalid, "the plan has no temporary node");
  const auto& temp = *plan.temp_node;
  const auto& model = model_of(plan);
  auto member_config = TRY(configs.at(model.name));
  preload_accounts(member_config, model, {});
  const auto config = TRY(make_temp_config(plan, member_config));
  std::vector<std::string> differences;
  for (const auto* one : plan.nodes_of_cluster(plan.cluster_of(temp.node.name))) {
    const auto& member = *one;
    const auto own = TRY(configs.at(member.name));
    const auto found = gates::auth_differences(own, config);
    if (!found.empty()) {
      differences.push_back(fmt::format("compared with {}, {} would differ: {}",
                                        member.name,
                                        temp.node.name,
                                        base::join(found, "; ")));
    }
  }
  if (!differences.empty()) return Error(ErrorCode::refused, base::join(differences, ". "));
  return text_of(plan, config);
}

Result<std::string> write_access_config(const plan::Plan& plan, const ServerConfigs& configs) {
  if (!plan.temp_node) return Error(ErrorCode::invalid, "the plan has no temporary node");
  const auto member_config = TRY(configs.at(model_of(plan).name));
  auto config = TRY(make_temp_config(plan, member_config));
  if (is_operator_mode(config)) {
    return Error(ErrorCode::refused,
                 "in operator mode (JWT), access to the system account requires credentials: add "
                 "`system_auth` to the plan");
  }
  restrict_to_natsctl_users(config);
  auto* cluster = config.find("cluster");
  cluster->remove("no_advertise");
  cluster->set("no_advertise", ConfigValue::boolean(true));
  // A client certificate must not select the user.
  if (auto* tls = config.find("tls"); tls && tls->remove("verify_and_map"))
    tls->set("verify", ConfigValue::boolean(true));
  return text_of(plan, config);
}

base::Result<void> remove_temp_config(platform::Executor& executor, const plan::TempNode& temp) {
  if (!platform::traits_of(temp.node.executor).has_read_only_directory) {
    const auto directory = accounts_directory(temp.node).string();
    const auto removed = TRY(executor.run({{"rm", "-rf", directory}}));
    if (!removed.ok())
      return base::Error(base::ErrorCode::io, "rm -rf " + directory + ": " + removed.output);
  }
  return executor.remove_file(temp.config_file());
}

}  // namespace config
