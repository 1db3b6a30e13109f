// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/sandbox_config.h"

#include "config/server_config.h"
#include "config/server_settings.h"
#include "nats/url.h"

#include <map>
#include <set>

#include <fmt/format.h>

namespace rehearsal {

namespace {

namespace fs = std::filesystem;
using nats::ConfigValue;
using Names = std::initializer_list<const char*>;

// The minimum lame_duck_duration that nats-server accepts. Servers with few clients need less.
constexpr const char* kLameDuckDuration = "30s";
constexpr const char* kLameDuckGrace = "1s";

void remove_all(ConfigValue& map, Names keys) {
  for (const auto* key : keys)
    map.remove(key);
}

ConfigValue* find_any(ConfigValue& map, Names keys) {
  for (const auto* key : keys) {
    if (auto* value = map.find(key)) return value;
  }
  return nullptr;
}

const ConfigValue* find_any(const ConfigValue& map, Names keys) {
  return find_any(const_cast<ConfigValue&>(map), keys);
}

std::string address_of(int port) {
  return nats::HostPort{.host = kSandboxHost, .port = port}.text();
}

void listen_on(ConfigValue& block, int port) {
  remove_all(block,
             {"listen",
              "host",
              "net",
              "addr",
              "port",
              "advertise",
              "client_advertise",
              "cluster_advertise"});
  block.set("listen", ConfigValue::text(address_of(port)));
}

std::vector<std::string> urls_in(const ConfigValue* urls) {
  std::vector<std::string> texts;
  if (!urls) return texts;
  if (urls->is(ConfigValue::Kind::text)) texts.push_back(urls->as_text());
  for (const auto& url : urls->items())
    texts.push_back(url.as_text());
  return texts;
}

// Returns URLs of these ports with scheme and credentials of the first original URL.
ConfigValue urls_like(const std::vector<std::string>& originals, const std::vector<int>& ports) {
  auto url = nats::Url();
  if (!originals.empty()) {
    if (const auto first = nats::Url::parse(originals.front())) url = *first;
  }
  std::vector<ConfigValue> urls;
  for (const int port : ports) {
    url.host = kSandboxHost;
    url.port = port;
    urls.push_back(ConfigValue::text(url.text()));
  }
  return ConfigValue::list(std::move(urls));
}

using Servers = std::vector<SandboxServer>;

void place_cluster(ConfigValue& config, const SandboxServer& own, const Servers& servers) {
  auto* cluster = config.find("cluster");
  if (!cluster || !cluster->is(ConfigValue::Kind::map)) return;
  const auto originals = urls_in(cluster->find("routes"));
  listen_on(*cluster, own.node.route.port);
  std::vector<int> ports;
  for (const auto& other : servers) {
    if (other.cluster == own.cluster && other.node.name != own.node.name && other.node.route)
      ports.push_back(other.node.route.port);
  }
  cluster->set("routes", urls_like(originals, ports));
}

// Returns the entry of a gateway block for another cluster; nullptr if there is none.
const ConfigValue* entry_for(const ConfigValue* gateways, const std::string& cluster) {
  if (!gateways) return nullptr;
  for (const auto& entry : gateways->items()) {
    const auto* name = entry.find("name");
    if (name && name->as_text() == cluster) return &entry;
  }
  return nullptr;
}

const ConfigValue* gateway_of(const SandboxServer& server) {
  const auto* gateway = server.original_config.find("gateway");
  return gateway && gateway->is(ConfigValue::Kind::map) ? gateway : nullptr;
}

void place_gateway(ConfigValue& config,
                   const SandboxServer& own,
                   const Servers& servers,
                   std::set<std::string>& left_out) {
  auto* gateway = config.find("gateway");
  if (!gateway || !gateway->is(ConfigValue::Kind::map)) return;
  listen_on(*gateway, own.gateway_port);
  std::map<std::string, std::vector<int>> ports;  // by cluster
  for (const auto& server : servers) {
    if (gateway_of(server)) ports[server.cluster].push_back(server.gateway_port);
  }
  const auto* originals = gateway->find("gateways");
  std::vector<ConfigValue> entries;
  for (const auto& [cluster, its_ports] : ports) {
    const auto* original = entry_for(originals, cluster);
    auto entry = original ? *original : ConfigValue::map();
    auto urls = urls_in(entry.find("url"));
    if (urls.empty()) urls = urls_in(entry.find("urls"));
    entry.remove("url");
    entry.set("name", ConfigValue::text(cluster));
    entry.set("urls", urls_like(urls, its_ports));
    entries.push_back(std::move(entry));
  }
  for (const auto& entry : originals ? originals->items() : std::vector<ConfigValue>()) {
    const auto* name = entry.find("name");
    if (name && !ports.contains(name->as_text()))
      left_out.insert(fmt::format("the gateways to cluster '{}'", name->as_text()));
  }
  gateway->set("gateways", ConfigValue::list(std::move(entries)));
}

const ConfigValue* leafnodes_of(const ConfigValue& config) {
  const auto* block = find_any(config, {"leafnodes", "leaf"});
  return block && block->is(ConfigValue::Kind::map) ? block : nullptr;
}

constexpr int kLeafPort = 7422;  // the default port of leaf node URLs

// Returns the addresses at which a node accepts leaf nodes, as other configs may name it.
std::set<std::string> leaf_addresses(const SandboxServer& server) {
  const auto* block = leafnodes_of(server.original_config);
  std::set<std::string> addresses;
  if (!block) return addresses;
  int port = 0;
  for (const auto* key : {"listen", "advertise"}) {
    const auto* value = block->find(key);
    if (!value) continue;
    const auto text = value->is(ConfigValue::Kind::integer)
                          ? ":" + std::to_string(value->as_integer())
                          : value->as_text();
    const auto address = nats::HostPort::parse(text, kLeafPort);
    if (!address) continue;
    addresses.insert(address->text());
    port = address->port;
  }
  if (const auto* value = block->find("port")) port = static_cast<int>(value->as_integer());
  if (port == 0) return addresses;
  for (const auto& host :
       {server.original.client.host, server.original.route.host, server.node.name})
    addresses.insert(nats::HostPort{.host = host, .port = port}.text());
  return addresses;
}

void place_leafnodes(ConfigValue& config,
                     const SandboxServer& own,
                     const Servers& servers,
                     std::set<std::string>& left_out) {
  auto* block = find_any(config, {"leafnodes", "leaf"});
  if (!block || !block->is(ConfigValue::Kind::map)) return;
  if (find_any(*block, {"listen", "port"})) listen_on(*block, own.leaf_port);
  auto* remotes = block->find("remotes");
  if (!remotes) return;
  std::vector<ConfigValue> kept;
  for (auto& remote : remotes->items()) {
    auto urls = urls_in(remote.find("url"));
    if (urls.empty()) urls = urls_in(remote.find("urls"));
    std::vector<int> ports;
    for (const auto& text : urls) {
      auto url = nats::Url::parse(text);
      if (!url) continue;
      if (url->port == 0) url->port = kLeafPort;
      for (const auto& server : servers) {
        if (leaf_addresses(server).contains(url->address().text()))
          ports.push_back(server.leaf_port);
      }
    }
    if (ports.empty()) {
      const auto url = urls.empty() ? nats::Url() : nats::Url::parse(urls.front());
      left_out.insert(
          fmt::format("the leaf node connection to {}", url ? url->address().text() : "?"));
      continue;
    }
    remote.remove("url");
    remote.set("urls", urls_like(urls, ports));
    kept.push_back(std::move(remote));
  }
  *remotes = ConfigValue::list(std::move(kept));
}

void place_jetstream(ConfigValue& config, const SandboxServer& own) {
  const auto options = config::jetstream_options(config);
  remove_all(config, {"store_dir", "storedir"});
  if (!options.enabled) return;
  auto* jetstream = config.find("jetstream");
  if (!jetstream->is(ConfigValue::Kind::map)) *jetstream = ConfigValue::map();
  remove_all(*jetstream, {"store_dir", "storedir", "store"});
  jetstream->set("store_dir", ConfigValue::text(store_directory(own.node).string()));
  const auto& limits = own.jetstream_limits;
  if (const auto bytes = limits["max_memory"].integer(); !options.max_memory_store && bytes > 0)
    jetstream->set("max_memory_store", ConfigValue::integer(bytes));
  if (const auto bytes = limits["max_storage"].integer(); !options.max_file_store && bytes > 0)
    jetstream->set("max_file_store", ConfigValue::integer(bytes));
}

ConfigValue make_config(const SandboxServer& own,
                        const Servers& servers,
                        std::set<std::string>& left_out) {
  auto config = own.original_config;
  remove_all(config,
             {"http",
              "https",
              "http_port",
              "https_port",
              "monitor_port",
              "prof_port",
              "pid_file",
              "pidfile",
              "ports_file_dir",
              "log_file",
              "logfile",
              "syslog",
              "remote_syslog"});
  config.set("server_name", ConfigValue::text(own.node.name));
  listen_on(config, own.node.client.port);
  config.set("http", ConfigValue::text(own.node.monitor.text()));
  place_cluster(config, own, servers);
  place_gateway(config, own, servers, left_out);
  place_leafnodes(config, own, servers, left_out);
  if (auto* block = find_any(config, {"websocket", "ws"})) listen_on(*block, own.websocket_port);
  if (auto* block = config.find("mqtt")) listen_on(*block, own.mqtt_port);
  place_jetstream(config, own);
  if (auto* directory = config::resolver_directory(config))
    *directory = ConfigValue::text((own.node.executor.dir / "accounts").string());
  // The accounts of a remote resolver are preloaded.
  if (auto* resolver = config.find("resolver"); resolver && resolver->is(ConfigValue::Kind::text))
    *resolver = ConfigValue::text("MEMORY");
  config.set("lame_duck_duration", ConfigValue::text(kLameDuckDuration));
  config.set("lame_duck_grace_period", ConfigValue::text(kLameDuckGrace));
  return config;
}

}  // namespace

std::vector<ConfigValue> make_sandbox_configs(const Servers& servers,
                                              std::vector<std::string>& left_out) {
  std::vector<ConfigValue> configs;
  std::set<std::string> links;
  for (const auto& server : servers)
    configs.push_back(make_config(server, servers, links));
  left_out.insert(left_out.end(), links.begin(), links.end());
  return configs;
}

fs::path store_directory(const plan::Node& node) {
  return node.executor.dir.parent_path().parent_path() / "jetstream" / node.name;
}

}  // namespace rehearsal
