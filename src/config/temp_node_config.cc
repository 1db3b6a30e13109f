// SPDX-License-Identifier: Apache-2.0
#include "config/temp_node_config.h"

#include "base/text.h"
#include "cluster/temp_node_access.h"
#include "config/access.h"
#include "config/config_editor.h"
#include "config/key_paths.h"
#include "config/temp_node_addresses.h"
#include "nats/nkey.h"
#include "nats/protocol.h"
#include "net/certificate_authority.h"
#include "net/dialer.h"
#include "platform/platform.h"
#include "platform/temp_node_neighbor.h"
#include "release/complete_releases.h"
#include "rules/behavior.h"

#include <algorithm>

#include <arpa/inet.h>
#include <fmt/core.h>

namespace config {

using base::Error;
using base::ErrorCode;
using base::Result;

namespace {

constexpr const char* kAnonymousUser = "natsctl-anonymous";

const findings::Kind kTempNodeFiles(
    {.id = "temp-node-files",
     .severity = findings::Severity::risk,
     .why = "Anyone who can edit the cluster member's config can choose which private keys are "
            "read on the temporary node's host.",
     .explanation = "The temporary node copies a cluster member's config, but runs on a different "
                    "host or outside that member's container. The config refers to certificates "
                    "and private keys, which the temporary node would read from its own host with "
                    "its own privileges. With `temp_node: { use: auto }`, the run continues "
                    "without a temporary node unless you accept this risk."});

const findings::Kind kTempNodeKeysOmitted(
    {.id = "temp-node-keys-omitted",
     .severity = findings::Severity::note,
     .why = "The temporary node runs without these settings.",
     .explanation = "The temporary node copies a cluster member's config, but runs on a different "
                    "host or outside that member's container. To keep the config's author from "
                    "gaining access to that host, natsctl omits unrecognized keys and keys that "
                    "make a server use other files or services, such as `ocsp`."});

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

bool temp_node_has(const rules::Behavior& behavior, const plan::Plan& plan) {
  const auto release = release::release_of_temp(plan);
  return release && behavior.is_in(release->version);
}

// Returns the route addresses of all servers in a cluster, including excluded servers. If connecting
// at discovery would permanently disable a configured route, the temporary node waits for the timer.
Addresses routes_to(const plan::Plan& plan, const std::string& cluster) {
  const bool connects_at_discovery =
      temp_node_has(rules::Behavior("redials-discovered-route"), plan);
  auto servers = plan.nodes_of_cluster(cluster);
  for (const auto& excluded : plan.excluded_nodes) {
    if (plan.cluster_of(excluded.name) == cluster) servers.push_back(&excluded);
  }
  Addresses routes;
  for (const auto* server : servers) {
    platform::add_routes(*server);
    const auto route = net::resolved(net::with_host_zone(server->route, server->executor));
    routes.push_back({connects_at_discovery ? ipv6_notation(route.host) : route.host, route.port});
  }
  return routes;
}

// With TLS, prefers the routes in the config, because the certificates may not cover the addresses
// in the plan.
Addresses routes_of_temp_node(const ServerConfig& model, Addresses planned) {
  if (!model.tls(Listener::cluster)) return planned;
  Addresses routes;
  for (const auto& url : model.routes())
    routes.push_back(url.address());
  if (routes.size() < planned.size()) routes.insert(routes.end(), planned.begin(), planned.end());
  return routes;
}

const plan::Node& copied_member(const plan::Plan& plan) {
  const auto* model = plan.find(plan.temp_node->copy_from);
  return model ? *model : plan.nodes.front();
}

// A server with a new account directory starts without accounts, and asks the other servers for
// them through the system account. So it needs the current JWTs of the preloaded accounts and of
// the system account.
void preload_from_directory(ServerConfig& config, const plan::Node& member) {
  const plan::fs::path directory = config.account_directory();
  if (directory.empty()) return;
  auto accounts = config.preloaded_accounts();
  accounts.try_emplace(config.system_account());
  const auto read = platform::reader_for(member);
  for (const auto& [account, previous] : accounts) {
    if (const auto jwt = read(directory / (account + ".jwt")))
      ConfigEditor(config).preload_account(account, std::string(base::trim(*jwt)));
  }
}

Result<ServerConfig> derive_from_member(const plan::Plan& plan, const ServerConfigs& configs) {
  if (!plan.temp_node) return Error(ErrorCode::invalid, "the plan has no temporary node");
  const auto& node = plan.temp_node->node;
  const auto& cluster = plan.cluster_of(node.name);
  const auto member = TRY(configs.at(copied_member(plan).name));
  auto config = member;
  preload_from_directory(config, copied_member(plan));

  ConfigEditor editor(config);
  editor.set_name(node.name);
  editor.set_tags({cluster::kTakesClientsTag});
  editor.remove_outputs();
  editor.remove_jetstream();
  for (const auto listener : {Listener::leafnodes, Listener::websocket, Listener::mqtt})
    editor.remove(listener);
  TRY(set_temp_listeners(config, member, plan));
  if (!cluster.empty() && config.cluster_name().empty()) editor.set_cluster_name(cluster);
  editor.set_routes(routes_of_temp_node(config, routes_to(plan, cluster)));
  editor.set_account_directory(accounts_directory(node).string());
  return config;
}

std::string quoted_list(const std::set<std::string>& texts) {
  std::vector<std::string> all;
  for (const auto& text : texts)
    all.push_back(base::quoted(text));
  return base::join(all, ", ");
}

// Restricts the config's access to the host if the temporary node's privileges differ from those of
// the member it is copied from.
findings::Findings confine_if_foreign(ServerConfig& config, const plan::Plan& plan) {
  if (platform::temp_node_runs_as(plan, copied_member(plan))) return {};
  const auto& node = plan.temp_node->node;
  const auto& model = copied_member(plan).name;
  ConfigEditor editor(config);
  auto confined = editor.confine(node.executor.dir, TlsFiles::keep);
  // Outside the member's container, its TLS files have other paths.
  if (const auto files = confined.kept_files; !files.empty()) {
    const auto member = platform::make_executor(copied_member(plan));
    editor.replace_paths([&](const std::string& path) {
      return files.contains(path) ? member->path_on_host(path).string() : path;
    });
    confined.kept_files = editor.confine(node.executor.dir, TlsFiles::keep).kept_files;
  }

  findings::Findings found;
  if (!confined.removed_keys.empty()) {
    found.push_back(
        kTempNodeKeysOmitted.at(node.name,
                                fmt::format("These keys are not copied from the config of {}: {}.",
                                            model,
                                            quoted_list(confined.removed_keys))));
  }
  if (!confined.kept_files.empty()) {
    found.push_back(kTempNodeFiles.at(
        node.name,
        fmt::format(
            "The config copied from {} would read these files on the temporary node's host: {}.",
            model,
            quoted_list(confined.kept_files)),
        "Confirm that the temporary node should be allowed to read these files."));
  }
  return found;
}

std::string text_with_header(const plan::Plan& plan, const ServerConfig& config) {
  return fmt::format(
      "# Config for server {} in cluster {}, generated by natsctl from the config of {}. This file "
      "is deleted when the server is removed.\n{}",
      base::quoted(config.name()),  // an unescaped newline would end the comment
      base::quoted(plan.cluster_of(config.name())),
      base::quoted(copied_member(plan).name),
      config.text());
}

std::string new_password() {
  return nats::make_nkey(nats::NkeyKind::user).seed;
}

void add_access_users(ServerConfig& config, const std::string& password) {
  const auto system = config.system_account();
  ConfigEditor editor(config);
  editor.add_account(system);
  auto accounts = config.accounts();
  accounts.emplace_back(nats::kGlobalAccount);
  for (const auto& account : accounts) {
    const auto user = account == system ? cluster::kAccessUser : cluster::access_user_of(account);
    editor.add_user(account, user, password);
  }
}

bool has_client_with_credentials(const plan::Plan& plan, const cluster::Poller& poller) {
  return std::ranges::any_of(plan.nodes, [&](const plan::Node& node) {
    const auto clients = poller.clients(node.name);
    return clients && std::ranges::any_of(*clients, [](const nats::ConnInfo& client) {
             return !client.authorized_user.empty();
           });
  });
}

// Returns whether the config requires credentials, but would admit anonymous clients on the
// temporary node's version if it also had a system account.
bool opens_with_system_account(const ServerConfig& config, const plan::Plan& plan) {
  const auto is_of_applications = [&](const std::string& account) {
    return is_application_account(account, config.system_account());
  };
  if (is_open(config) || config.has_no_auth_user() ||
      std::ranges::any_of(config.accounts(), is_of_applications))
    return false;
  return !temp_node_has(rules::Behavior("closes-global-account"), plan);
}

}  // namespace

bool can_share_temp_node(const plan::Plan& plan,
                         const ServerConfigs& configs,
                         const cluster::Poller* poller) {
  const auto model = plan.temp_node ? configs.find(copied_member(plan).name) : configs.end();
  if (model == configs.end() || !model->second) return false;
  const auto& config = *model->second;
  return !config.is_operator_mode() && !config.has_token() && !config.tls(Listener::clients) &&
         !opens_with_system_account(config, plan) &&
         !(poller && is_open(config) && has_client_with_credentials(plan, *poller));
}

void add_natsctl_users(ServerConfig& config, const std::string& password) {
  const bool was_open = is_open(config);
  add_access_users(config, password);
  if (!was_open) return;
  ConfigEditor editor(config);
  editor.add_user(nats::kGlobalAccount, kAnonymousUser, password);
  editor.set_no_auth_user(kAnonymousUser, false);
}

Result<std::string> write_temp_config(const plan::Plan& plan,
                                      const ServerConfigs& configs,
                                      findings::Findings* found,
                                      const cluster::Poller* poller) {
  auto config = TRY(derive_from_member(plan, configs));
  const auto confined = confine_if_foreign(config, plan);
  if (found) findings::append(*found, confined);

  for (const auto* member : plan.nodes_of_cluster(plan.cluster_of(config.name()))) {
    const auto own = TRY(configs.at(member->name));
    const auto differences = access_differences(own, config);
    if (differences.empty()) continue;
    return Error(ErrorCode::refused,
                 fmt::format("compared with {}, server {} would have different authentication or "
                             "authorization settings: {}",
                             member->name,
                             config.name(),
                             base::join(differences, ", ")));
  }
  TRY(findings::refusal(confined, plan.policy.accept));

  if (!plan.temp_node->binary.empty() &&
      rules::Behavior("closes-global-account").is_in(plan.release.version) &&
      !config.accounts().empty() && opens_with_system_account(config, plan)) {
    TRY(release::release_of_temp(plan));
    return Error(ErrorCode::refused,
                 rules::with_releases("with these accounts, only {closes-global-account} rejects "
                                      "clients without credentials; "
                                      "remove temp_node.binary, or point it at a newer version"));
  }

  if (can_share_temp_node(plan, configs, poller)) {
    add_natsctl_users(config, new_password());
    ConfigEditor(config).set_tags({cluster::kTakesClientsTag, cluster::kGivesAccessTag});
  }
  return text_with_header(plan, config);
}

Result<std::string> write_access_config(const plan::Plan& plan,
                                        const ServerConfigs& configs,
                                        findings::Findings* found) {
  auto config = TRY(derive_from_member(plan, configs));
  if (config.is_operator_mode()) {
    return Error(ErrorCode::refused,
                 "in operator mode (JWT), access to the system account requires credentials: add "
                 "`system_auth` to the plan");
  }

  ConfigEditor editor(config);
  editor.remove_outputs();  // the monitoring port is unauthenticated
  editor.remove_users();
  const auto certificate = cluster::access_certificate_file(*plan.temp_node).string();
  editor.replace_client_tls({certificate, certificate});

  const auto confined = confine_if_foreign(config, plan);
  if (found) findings::append(*found, confined);
  TRY(findings::refusal(confined, plan.policy.accept));

  add_access_users(config, new_password());
  editor.add_user(nats::kGlobalAccount, kAnonymousUser, new_password());
  editor.set_no_auth_user(kAnonymousUser, true);
  editor.set_tags({cluster::kAccessOnlyTag});
  editor.hide_from_clients();
  return text_with_header(plan, config);
}

Result<std::string> issue_access_certificate(const plan::TempNode& temp) {
  const auto authority = TRY(net::CertificateAuthority::create());
  const auto issued = TRY(authority.issue("", temp.node.name));
  return issued.certificate + authority.certificate() + issued.key;
}

plan::fs::path accounts_directory(const plan::Node& node) {
  const bool is_read_only = platform::traits_of(node.executor).has_read_only_directory;
  return (is_read_only ? plan::fs::path("/tmp/natsctl") : node.executor.dir) / "accounts";
}

Result<void> remove_temp_config(platform::Executor& executor, const plan::TempNode& temp) {
  if (!platform::traits_of(temp.node.executor).has_read_only_directory)
    TRY(executor.remove_file(accounts_directory(temp.node)));
  TRY(executor.remove_file(cluster::access_certificate_file(temp)));
  return executor.remove_file(temp.config_file());
}

}  // namespace config
