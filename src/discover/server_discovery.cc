// SPDX-License-Identifier: Apache-2.0

#include "discover/server_discovery.h"

#include "cluster/system_account.h"
#include "cluster/system_monitoring_client.h"
#include "cluster/take_sample.h"
#include "config/server_args.h"
#include "discover/reported_servers.h"
#include "discover/server_lookup.h"
#include "nats/url.h"
#include "net/http_client.h"
#include "net/listeners.h"
#include "net/port_check.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include <fmt/format.h>

namespace discover {

namespace {

constexpr std::string_view kScheme = "http://";
// Upper bound of responses; the timeout ends the request.
constexpr std::size_t kMaxServers = 10'000;
constexpr int kMonitorPort = 8222;  // the port in nats-server's documentation

constexpr std::string_view kClientUrlHint =
    "pass the client URL, nats://HOST:4222, with a system account login (--system-user or "
    "--system-creds), or add `http: 8222` to the server's config";

// Returns why a port does not answer as monitoring, with the remedy; `error` if nothing more is
// known.
std::string explain_no_monitoring(const plan::Address& address, const std::string& error) {
  constexpr auto kProbeTimeout = std::chrono::seconds(1);
  if (net::refuses_connections(address, kProbeTimeout)) {
    return fmt::format(
        "connection refused; start the server, or pass its monitoring URL, by default http://{}:{} "
        "(`http` in its config or `-m`; if monitoring is disabled, {})",
        address.host,
        kMonitorPort,
        kClientUrlHint);
  }
  if (net::fetch_server_info(address, kProbeTimeout)) {
    return fmt::format(
        "port {} is a NATS client port; pass the monitoring URL, by default http://{}:{}, or "
        "nats://{} with a system account login",
        address.port,
        address.host,
        kMonitorPort,
        address.text());
  }
  net::HttpClient client({.host = address.host, .port = address.port, .max_response_bytes = 4096});
  const auto response = client.request({.path = "/varz", .timeout = kProbeTimeout});
  if (response.body.find("HTTPS server") != std::string::npos) {  // Source: Go net/http/server.go
    return fmt::format("port {} uses https, which natsctl does not support for monitoring; {}",
                       address.port,
                       kClientUrlHint);
  }
  return fmt::format(
      "not a NATS monitoring endpoint: {}; pass the address of `http` in the server's config, by "
      "default http://{}:{}",
      error,
      address.host,
      kMonitorPort);
}

// Parses "http://127.0.0.1:8222", "127.0.0.1:8222" or "127.0.0.1".
base::Result<plan::Address> monitor_address(std::string text) {
  if (text.starts_with("https://")) {
    return base::Error(base::ErrorCode::invalid,
                       "https is not supported for monitoring; " + std::string(kClientUrlHint));
  }
  if (text.starts_with(kScheme)) text.erase(0, kScheme.size());
  text = text.substr(0, text.find('/'));
  const bool has_port = text.find(':') != std::string::npos;
  return plan::parse_address(has_port ? text : fmt::format("{}:{}", text, kMonitorPort));
}

base::Result<DiscoveredServer> inspect(const plan::Address& monitor, const base::Clock& clock) {
  const auto sample = sample_once(monitor, {}, clock);
  if (!sample.varz) {
    return base::Error(base::ErrorCode::io, sample.error);
  }
  DiscoveredServer discovered{.monitor = monitor, .varz = *sample.varz, .routez = sample.routez};
  discovered.installation = TRY(platform::inspect_local_server(monitor));
  return discovered;
}

// ---- servers that are reported by other servers

// Returns the addresses on which a process listens, with `host` for all interfaces.
std::vector<plan::Address> addresses_of(int pid, const std::string& host) {
  const auto sockets = net::read_sockets(pid);
  std::vector<plan::Address> addresses;
  for (const auto& listener : net::all_listeners()) {
    if (sockets.contains(listener.inode))
      addresses.push_back({listener.is_wildcard() ? host : listener.host, listener.port});
  }
  return addresses;
}

// Finds the monitoring endpoint of the server that listens at `address`, on any kind of port: on
// this host among the ports of its process, elsewhere at the monitoring port of the known servers.
std::optional<DiscoveredServer> find_monitoring(
    const plan::Address& address,
    const std::vector<DiscoveredServer>& servers,
    const base::Clock& clock,
    const std::function<bool(const nats::Varz&)>& matches) {
  const auto pid = net::is_own_host(address.host) ? net::listener_on(address) : std::nullopt;
  if (const auto local = platform::inspect_local_server(address); pid && local) {
    auto discovered = find_server_at(addresses_of(*pid, address.host), *local, {}, clock);
    if (discovered && matches(discovered->varz)) {
      discovered->installation = *local;
      return discovered;
    }
  }
  std::set<int> ports = {kMonitorPort};
  for (const auto& server : servers)
    ports.insert(server.monitor.port);
  for (const auto port : ports) {
    auto discovered = inspect(plan::Address{address.host, port}, clock);
    if (discovered && matches(discovered->varz)) return *std::move(discovered);
  }
  return std::nullopt;
}

// Adds the servers of other clusters whose gateway addresses are known.
void add_other_clusters(std::vector<DiscoveredServer>& servers,
                        const base::Json& gateways,
                        const base::Clock& clock) {
  for (const auto& cluster : gateways.items()) {
    const auto is_new = [&](const nats::Varz& varz) {
      return varz.cluster.name == cluster["name"].text() &&
             std::none_of(servers.begin(), servers.end(), [&](const DiscoveredServer& server) {
               return server.varz.server_id == varz.server_id;
             });
    };
    for (const auto& url : cluster["urls"].texts()) {
      const auto address = plan::parse_address(url);
      auto discovered = address ? find_monitoring(*address, servers, clock, is_new) : std::nullopt;
      if (discovered) servers.push_back(*std::move(discovered));
    }
  }
}

// Adds the remaining servers of the same clusters, and of clusters connected by gateways.
base::Result<void> add_others(std::vector<DiscoveredServer>& servers, const base::Clock& clock) {
  for (std::size_t visited = 0; visited < servers.size();) {
    const auto first = std::exchange(visited, servers.size());
    for (const auto& unlisted : find_missing_servers(servers)) {
      if (!unlisted.client) continue;  // reported in the notes of the plan
      const auto matches = [&](const nats::Varz& varz) { return varz.server_id == unlisted.id; };
      auto discovered = find_monitoring(unlisted.client, servers, clock, matches);
      if (!discovered) {
        discovered = reported_server(unlisted, servers[first]);
        discovered->installation = TRY(platform::inspect_local_server(unlisted.client));
      }
      servers.push_back(*std::move(discovered));
    }
    for (auto i = first; i < visited; ++i)
      add_other_clusters(servers, base::Json(servers[i].varz.gateway["gateways"]), clock);
  }
  return {};
}

// Returns the host by which other servers reach this one; a server that listens on all interfaces
// does not report it.
std::string host_of(const DiscoveredServer& server, const std::vector<DiscoveredServer>& all) {
  for (const auto& other : all) {
    if (!other.routez) continue;
    for (const auto& peer : other.routez->peers) {
      if (peer.remote_id == server.varz.server_id && !peer.ip.empty()) return peer.ip;
    }
  }
  return {};
}

// Returns all servers that answer in the system account, using the first URL that accepts the
// login.
base::Result<std::vector<DiscoveredServer>> inspect_through_system_account(
    const std::vector<std::string>& urls, const plan::Auth& auth, const base::Clock& clock) {
  cluster::SystemAccount system({.servers = urls, .auth = auth});
  TRY(system.verify());
  std::vector<DiscoveredServer> result;
  for (const auto& response : TRY(system.request_all("VARZ", base::Json::object(), kMaxServers))) {
    cluster::SystemMonitoringClient client(system, {.name = response.server.name});
    cluster::SampleHistory history;
    const auto sample = cluster::take_sample(client, response.server.name, history, clock);
    if (!sample.varz) {
      return base::Error(base::ErrorCode::io,
                         fmt::format("{}: {}", response.server.name, sample.error));
    }
    result.push_back({.monitor = {}, .varz = *sample.varz, .routez = sample.routez});
  }
  for (auto& server : result) {
    const auto& host = server.varz.host;
    const bool is_wildcard = host.empty() || host == "0.0.0.0" || host == "::";
    auto address = is_wildcard ? host_of(server, result) : "";
    if (const auto url = nats::Url::parse(urls.front()); url && is_wildcard && result.size() == 1)
      address = url->address().host;
    server.installation =
        TRY(platform::inspect_local_server({is_wildcard ? address : host, server.varz.port}));
    server.installation.address = address;
  }
  return result;
}

base::Result<std::vector<DiscoveredServer>> inspect_urls(const std::vector<std::string>& urls,
                                                         const base::Clock& clock) {
  std::vector<DiscoveredServer> servers;
  for (const auto& url : urls) {
    if (is_client_url(url)) continue;
    auto address = monitor_address(url);
    if (!address) return std::move(address).error().in(url);
    auto discovered = inspect(*address, clock);
    if (!discovered && discovered.error().code == base::ErrorCode::io) {
      return base::Error(base::ErrorCode::io,
                         explain_no_monitoring(*address, discovered.error().what))
          .in(address->text());
    }
    servers.push_back(TRY(std::move(discovered)));
  }
  return servers;
}

// Identifies the servers among what the platforms find.
base::Result<FoundServers> inspect_candidates(const platform::Search& search,
                                              const plan::Auth& system,
                                              const base::Clock& clock) {
  FoundServers found;
  for (const auto& candidate : TRY(platform::find_candidates(search))) {
    auto server = find_server_at(candidate.listens, candidate.installation, system, clock);
    if (server) {
      server->installation = candidate.installation;
      found.servers.push_back(*std::move(server));
    } else if (candidate.is_server) {
      return base::Error(
          base::ErrorCode::not_found,
          fmt::format(
              "{}: no monitoring port found; {}, or log in to the system account (--system-user "
              "NAME with the password in $NATS_SYSTEM_PASSWORD, or --system-creds FILE)",
              candidate.name,
              candidate.remedy));
    } else {
      found.notes.push_back(candidate.name + " skipped: it runs no NATS server");
    }
  }
  return found;
}

// Inspects the processes of servers on other hosts over ssh. Without an ssh connection, their entries in the
// plan are incomplete.
void inspect_remote_hosts(FoundServers& found,
                          platform::Search search,
                          const plan::Auth& system,
                          const base::Clock& clock) {
  std::set<std::string> hosts;
  for (const auto& server : found.servers) {
    const bool is_known = !server.installation.command.empty() || !server.monitor;
    if (!is_known && !net::is_own_host(server.monitor.host)) hosts.insert(server.monitor.host);
  }
  for (const auto& host : hosts) {
    search.hosts = {host};
    const auto on_host = inspect_candidates(search, system, clock);
    if (!on_host) {
      found.notes.push_back(
          fmt::format("{}: cannot inspect the host over ssh: {}; complete `executor`, `config` and "
                      "`args` of its nodes in the plan, or use --ssh USER@HOST",
                      host,
                      on_host.error().what));
    }
    for (auto& server : found.servers) {
      if (server.monitor.host != host) continue;
      server.installation.executor = platform::ssh_access(search, host);
      if (!on_host) continue;
      const auto same = std::ranges::find_if(on_host->servers, [&](const DiscoveredServer& other) {
        return other.varz.server_id == server.varz.server_id;
      });
      if (same != on_host->servers.end()) server = *same;
    }
  }
}

}  // namespace

bool is_client_url(const std::string& url) {
  return url.starts_with("nats://") || url.starts_with("tls://");
}

base::Result<FoundServers> find_running_servers(const std::vector<std::string>& urls,
                                                const platform::Search& search,
                                                const plan::Auth& system) {
  const auto clock = base::system_clock();
  std::vector<std::string> client_urls;
  std::ranges::copy_if(urls, std::back_inserter(client_urls), is_client_url);
  FoundServers found{.servers = TRY(inspect_urls(urls, *clock))};
  auto& servers = found.servers;
  if (client_urls.empty()) TRY(add_others(servers, *clock));
  if (platform::is_empty(search)) {
    inspect_remote_hosts(found, search, system, *clock);
  } else {
    auto more = TRY(inspect_candidates(search, system, *clock));
    servers.insert(servers.end(), more.servers.begin(), more.servers.end());
    found.notes = std::move(more.notes);
  }
  // Must come last: for a server found twice, the first entry is kept, and only the other sources
  // know how to reach its host.
  if (!client_urls.empty()) {
    const auto more = TRY(inspect_through_system_account(client_urls, system, *clock));
    servers.insert(servers.end(), more.begin(), more.end());
  }
  if (servers.empty()) {
    return base::Error(base::ErrorCode::invalid,
                       "no server given: specify a URL, hosts (--ssh), containers (--container, "
                       "--compose) or a StatefulSet (--statefulset)");
  }
  for (auto& server : servers) {
    if (config::find_config_argument(server.installation.command).empty()) continue;
    if (auto config = read_config(server.installation, client_address(server))) {
      server.server_config = *std::move(config);
    } else {
      found.notes.push_back(
          fmt::format("{}: config not read: {}", server.varz.server_name, config.error().what));
    }
  }
  return found;
}

}  // namespace discover
