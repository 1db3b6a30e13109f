// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/sandbox_config.h"

#include "base/text.h"
#include "config/config_editor.h"
#include "nats/url.h"

#include <set>

#include <fmt/format.h>

namespace rehearsal {

namespace {

using config::Listener;

// The minimum duration that nats-server accepts. Servers with few clients need less.
constexpr config::LameDuck kShortLameDuck{std::chrono::seconds(30), std::chrono::seconds(1)};

std::filesystem::path sandbox_root(const plan::Node& node) {
  return node.executor.dir.parent_path().parent_path();
}

// Returns whether `address`, taken from another config, refers to this server's leaf node port.
bool accepts_leaf_nodes_at(const SandboxServer& server, const nats::HostPort& address) {
  const auto bound = server.original_config.address(Listener::leafnodes);
  if (bound.port == 0) return false;
  const std::set<std::string> hosts = {
      bound.host, server.original.client.host, server.original.route.host, server.node.name};
  return (address.port == bound.port && hosts.contains(address.host)) ||
         address == server.original_config.advertised(Listener::leafnodes);
}

// Turns the original config of one server into that of the sandbox.
class Relocation {
 public:
  Relocation(const SandboxServer& own,
             const std::vector<SandboxServer>& servers,
             std::set<std::string>& left_out)
      : own_(own), servers_(servers), left_out_(left_out), config_(own.original_config) {}

  config::ServerConfig run() {
    editor_.set_name(own_.node.name);
    editor_.remove_outputs();
    editor_.monitor_on({kSandboxHost, own_.node.monitor.port});

    move_listener(Listener::clients, own_.node.client.port);
    move_listener(Listener::websocket, own_.websocket_port);
    move_listener(Listener::mqtt, own_.mqtt_port);
    if (move_listener(Listener::cluster, own_.node.route.port)) connect_routes();
    if (move_listener(Listener::gateway, own_.gateway_port)) connect_gateways();
    if (config_.address(Listener::leafnodes).port != 0)
      move_listener(Listener::leafnodes, own_.leaf_port);
    else
      editor_.stop_listening(
          Listener::leafnodes);  // in case nats-server parses a port that natsctl missed
    editor_.redirect_leaf_remotes([this](const auto& hubs) { return find_hubs(hubs); });

    editor_.set_store(store_directory(own_.node).string(), own_.jetstream_limits);
    editor_.set_account_directory((own_.node.executor.dir / "accounts").string());
    editor_.remove_remote_resolver();  // a snapshot preloads its accounts
    editor_.set_lame_duck(kShortLameDuck);

    const auto confined = editor_.confine(sandbox_root(own_.node), config::TlsFiles::remove);
    for (const auto& key : confined.removed_keys)
      left_out_.insert("the config key " + base::quoted(key));
    return config_;
  }

 private:
  // Returns false if the config has no such listener.
  bool move_listener(Listener listener, int port) {
    if (!config_.has(listener)) return false;
    editor_.listen_on(listener, {kSandboxHost, port});
    return true;
  }

  void connect_routes() {
    config::Addresses routes;
    for (const auto& other : servers_) {
      if (other.cluster == own_.cluster && other.node.name != own_.node.name && other.node.route)
        routes.push_back({kSandboxHost, other.node.route.port});
    }
    editor_.set_routes(routes);
  }

  void connect_gateways() {
    std::map<std::string, config::Addresses> clusters;
    for (const auto& server : servers_) {
      if (server.original_config.has(Listener::gateway))
        clusters[server.cluster].push_back({kSandboxHost, server.gateway_port});
    }
    for (const auto& cluster : config_.gateways()) {
      if (!clusters.contains(cluster))
        left_out_.insert(fmt::format("the gateways to cluster '{}'", cluster));
    }
    editor_.set_gateways(clusters);
  }

  // Returns the sandbox's addresses for those of a leaf node remote.
  config::Addresses find_hubs(const config::Addresses& originals) {
    config::Addresses hubs;
    for (const auto& original : originals) {
      for (const auto& server : servers_) {
        if (accepts_leaf_nodes_at(server, original))
          hubs.push_back({kSandboxHost, server.leaf_port});
      }
    }
    if (hubs.empty() && !originals.empty())
      left_out_.insert("the leaf node connection to " + originals.front().text());
    return hubs;
  }

  const SandboxServer& own_;
  const std::vector<SandboxServer>& servers_;
  std::set<std::string>& left_out_;
  config::ServerConfig config_;
  config::ConfigEditor editor_{config_};
};

}  // namespace

std::vector<config::ServerConfig> make_sandbox_configs(const std::vector<SandboxServer>& servers,
                                                       std::vector<std::string>& left_out) {
  std::vector<config::ServerConfig> configs;
  std::set<std::string> links;
  for (const auto& server : servers)
    configs.push_back(Relocation(server, servers, links).run());
  left_out.insert(left_out.end(), links.begin(), links.end());
  return configs;
}

std::filesystem::path store_directory(const plan::Node& node) {
  return sandbox_root(node) / "jetstream" / node.name;
}

}  // namespace rehearsal
