// SPDX-License-Identifier: Apache-2.0

// Inspects running servers on this host, over ssh, in containers and in Pods, to write a plan.
#include "discover/server_discovery.h"

#include "base/contains.h"
#include "base/environment.h"
#include "base/proc.h"
#include "cli/command.h"
#include "cluster/system_account.h"
#include "cluster/system_monitoring_client.h"
#include "cluster/take_sample.h"
#include "config/server_config.h"
#include "discover/reported_servers.h"
#include "discover/server_lookup.h"
#include "net/http_client.h"
#include "net/listeners.h"
#include "net/port_check.h"
#include "net/reachability.h"
#include "platform/container/container_discovery.h"
#include "platform/container/container_names.h"
#include "platform/host/host_executor.h"
#include "platform/kubernetes/kubernetes_discovery.h"
#include "platform/make_executor.h"

#include <algorithm>
#include <cstdlib>
#include <set>
#include <utility>

#include <fmt/format.h>

namespace discover {

namespace {

plan::ExecutorSpec with_ssh_access(plan::ExecutorSpec spec,
                                   const DiscoverOptions& options,
                                   const std::string& host) {
  spec.host = host;
  spec.sudo = options.sudo;
  if (!options.ssh_config.empty()) spec.ssh_config = run::fs::absolute(options.ssh_config);
  return spec;
}

// Returns the engine socket from DOCKER_HOST (unix:///run/user/1000/docker.sock), like the engine's
// own CLI. The plan records it because natsctl may later run in another environment.
std::string socket_in_environment(const plan::ExecutorSpec& spec) {
  constexpr std::string_view kUnix = "unix://";
  const char* name = spec.type == "podman" ? "CONTAINER_HOST" : "DOCKER_HOST";
  const auto text = base::environment_variable(name);
  return text.starts_with(kUnix) ? text.substr(kUnix.size()) : std::string();
}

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

// Fails for a unit of another user's service manager, which natsctl's user cannot control.
base::Result<void> set_service_unit(plan::ExecutorSpec& spec, const platform::FoundUnit& unit) {
  if (!unit.other_user.empty()) {
    const auto host = spec.host.substr(spec.host.find('@') + 1);
    return base::Error(
        base::ErrorCode::refused,
        fmt::format("{}: the server runs as unit {} of the service manager of user {}; {}",
                    host.empty() ? "this host" : host,
                    unit.name,
                    unit.other_user,
                    host.empty()
                        ? "run natsctl as " + unit.other_user
                        : fmt::format("log in as {0}: --ssh {0}@{1}", unit.other_user, host)));
  }
  spec.service = unit.name;
  spec.user_unit = unit.is_user_unit;
  if (spec.user_unit) spec.sudo = false;
  return {};
}

// Reads the server's config file, resolved from its command line.
void read_config(DiscoveredServer& discovered, const std::string& host) {
  auto line = read_command_line(discovered.command, discovered.working_directory);
  if (line.config.empty()) return;
  const plan::Node node{.name = discovered.varz.server_name,
                        .client = {host, discovered.varz.port},
                        .config = line.config,
                        .args = std::move(line.args),
                        .pid_file = line.pid_file,
                        .executor = discovered.executor};
  auto config = config::read_server_config(node);
  if (config) {
    discovered.server_config = *std::move(config);
  } else {
    cli::print_error(fmt::format("{}: config not read: {}", node.name, config.error().what));
  }
}

// Inspects the server's process if it listens on this host.
base::Result<void> inspect_process(DiscoveredServer& discovered, const plan::Address& listens) {
  const auto pid = listens.is_loopback() ? net::listener_on(listens) : std::nullopt;
  if (!pid) return {};
  TRY(set_service_unit(discovered.executor, platform::find_unit(*pid)));
  discovered.binary = base::read_binary_path(*pid);
  discovered.working_directory = base::read_working_directory(*pid);
  discovered.command = base::read_command_line(*pid);
  read_config(discovered, listens.host);
  return {};
}

base::Result<DiscoveredServer> inspect(const plan::Address& monitor, const base::Clock& clock) {
  const auto sample = sample_once(monitor, {}, clock);
  if (!sample.varz) {
    return base::Error(base::ErrorCode::io, sample.error);
  }
  DiscoveredServer discovered{.monitor = monitor, .varz = *sample.varz, .routez = sample.routez};
  TRY(inspect_process(discovered, monitor));
  return discovered;
}

// ---- servers that are reported by other servers

// Finds the monitoring endpoint of the server that listens at `address`, on any kind of port: on
// this host among the ports of its process, elsewhere at the monitoring port of the known servers.
std::optional<DiscoveredServer> find_monitoring(
    const plan::Address& address,
    const std::vector<DiscoveredServer>& servers,
    const base::Clock& clock,
    const std::function<bool(const nats::Varz&)>& matches) {
  std::set<int> ports = {kMonitorPort};
  for (const auto& server : servers)
    ports.insert(server.monitor.port);
  if (const auto pid = address.is_loopback() ? net::listener_on(address) : std::nullopt) {
    const auto own = net::read_listening_ports(*pid);
    ports = {own.begin(), own.end()};
  }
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
        TRY(inspect_process(*discovered, unlisted.client));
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
    if (is_wildcard) server.address = host_of(server, result);
    TRY(inspect_process(server, {is_wildcard ? server.address : host, server.varz.port}));
  }
  return result;
}

// Returns the ports reachable from here, followed by those reachable only from the server's host.
std::vector<plan::Address> addresses_of(const platform::DiscoveredProcess& server,
                                        const std::string& host) {
  std::vector<plan::Address> result;
  for (const auto* wildcard_host : {host.c_str(), "127.0.0.1"}) {
    for (const auto& listener : server.listens) {
      const bool is_wildcard = listener.host.empty() || listener.host == "0.0.0.0";
      const plan::Address address{is_wildcard ? wildcard_host : listener.host, listener.port};
      if (!base::contains(result, address)) result.push_back(address);
    }
  }
  return result;
}

// Describes how to enable monitoring on a server.
std::string monitoring_hint(const plan::fs::path& config, const std::string& line) {
  return fmt::format(
      "log in to the system account (--system-user NAME with the password in "
      "$NATS_SYSTEM_PASSWORD, or --system-creds FILE), or add `{}` to {} and restart the server",
      line,
      config.empty() ? "its config" : config.string());
}

base::Result<DiscoveredServer> inspect(const platform::DiscoveredProcess& server,
                                       const plan::ExecutorSpec& spec,
                                       const std::string& address,
                                       const plan::Auth& system,
                                       const base::Clock& clock) {
  auto config = read_command_line(server.command, server.directory).config;
  auto found = find_server_at(addresses_of(server, address), spec, system, clock);
  if (!found) {
    return base::Error(base::ErrorCode::not_found,
                       fmt::format("{}: {} has no monitoring port; {}",
                                   spec.host,
                                   server.binary.string(),
                                   monitoring_hint(config, "http: 127.0.0.1:8222")));
  }
  auto& discovered = *found;
  discovered.host = address;
  discovered.busy = server.busy_ports;
  discovered.binary = server.binary;
  discovered.working_directory = server.directory;
  discovered.command = server.command;
  discovered.executor = spec;
  TRY(set_service_unit(discovered.executor, server.unit));
  if (discovered.executor.user_unit) discovered.executor.dir = server.home / ".local/state/natsctl";
  read_config(discovered, address);
  return discovered;
}

base::Result<std::vector<DiscoveredServer>> inspect_host(const plan::ExecutorSpec& spec,
                                                         const plan::Auth& system,
                                                         const base::Clock& clock) {
  const auto address = TRY(platform::ssh_address(spec));
  const auto servers = TRY(platform::find_servers(spec));
  if (servers.empty())
    return base::Error(base::ErrorCode::not_found, spec.host + ": no running NATS server found");
  std::vector<DiscoveredServer> result;
  for (const auto& server : servers)
    result.push_back(TRY(inspect(server, spec, address, system, clock)));
  return result;
}

// Inspects the processes of servers on other hosts over ssh. Without an ssh connection, their
// entries in the plan are incomplete.
void inspect_remote_hosts(std::vector<DiscoveredServer>& servers,
                          const DiscoverOptions& options,
                          const plan::Auth& system,
                          const base::Clock& clock) {
  std::set<std::string> hosts;
  for (const auto& server : servers) {
    const bool is_known = !server.command.empty() || !server.monitor;
    if (!is_known && !net::OpenConnection(server.monitor).is_local())
      hosts.insert(server.monitor.host);
  }
  for (const auto& host : hosts) {
    const auto spec = with_ssh_access({.type = "ssh"}, options, host);
    const auto discovered = inspect_host(spec, system, clock);
    if (!discovered) {
      cli::print_error(
          fmt::format("{}: cannot inspect the host over ssh: {}; complete `executor`, `config` and "
                      "`args` of its nodes in the plan, or use --ssh USER@HOST",
                      host,
                      discovered.error().what));
    }
    for (auto& server : servers) {
      if (server.monitor.host != host) continue;
      server.executor = spec;
      if (!discovered) continue;
      const auto same =
          std::find_if(discovered->begin(), discovered->end(), [&](const auto& other) {
            return other.varz.server_id == server.varz.server_id;
          });
      if (same != discovered->end()) server = *same;
    }
  }
}

bool runs_nats_server(const platform::Container& container) {
  return std::any_of(
      container.command.begin(), container.command.end(), [](const std::string& word) {
        const auto program = plan::fs::path(word).filename();
        return program == "nats-server" || program == "nats-broker";
      });
}

// Returns nothing for a container that runs no NATS server, such as an exporter.
base::Result<std::optional<DiscoveredServer>> inspect(const platform::DiscoveredContainer& found,
                                                      plan::ExecutorSpec spec,
                                                      const std::string& host,
                                                      const plan::Auth& system,
                                                      const base::Clock& clock) {
  const auto& container = found.container;
  spec.container = container.name;
  platform::add_container_name(spec);
  const auto config = read_command_line(container.command, found.directory).config;
  auto discovered = find_server_at(found.listens, spec, system, clock);
  if (!discovered && runs_nats_server(container)) {
    return base::Error(base::ErrorCode::not_found,
                       fmt::format("container {}: cannot reach a monitoring port of its server; {}",
                                   container.name,
                                   monitoring_hint(config, "http: 8222")));
  }
  if (!discovered) return discovered;
  discovered->host = host;
  discovered->working_directory = found.directory;
  discovered->command = container.command;
  discovered->executor = spec;
  discovered->executor.service = platform::unit_of(container);
  // Rootless Podman uses a socket and systemd units of the user.
  const auto socket = platform::engine_socket(spec).string();
  discovered->executor.user_unit =
      !discovered->executor.service.empty() && socket.find("/run/user/") != std::string::npos;
  discovered->image = found.image;
  for (const auto& port : platform::published_ports(container))
    discovered->published.emplace(port.container_port, port.host_address);
  if (!platform::addresses_of(container).empty()) discovered->address = container.name;
  discovered->gateway = platform::gateway_of(container);
  read_config(*discovered, discovered->monitor.host);
  return discovered;
}

// Inspects the containers of the engine that `spec` names.
base::Result<std::vector<DiscoveredServer>> inspect_containers(const DiscoverOptions& options,
                                                               const plan::ExecutorSpec& spec,
                                                               const plan::Auth& system,
                                                               const base::Clock& clock) {
  const auto engine = platform::make_engine(spec);
  const auto host = spec.is_remote() ? TRY(platform::ssh_address(spec)) : std::string("127.0.0.1");
  std::vector<platform::DiscoveredContainer> all;
  if (!options.project.empty())
    all = TRY(platform::find_compose_containers(*engine, options.project, host, spec));
  for (const auto& name : options.containers)
    all.push_back(TRY(platform::find_container(*engine, name, host, spec)));
  std::vector<DiscoveredServer> result;
  for (const auto& found : all) {
    auto discovered = TRY(inspect(found, spec, host, system, clock));
    if (discovered) {
      result.push_back(*std::move(discovered));
    } else {
      cli::print_error(
          fmt::format("container {} skipped: it runs no NATS server", found.container.name));
    }
  }
  return result;
}

// Inspects the engine on this host, or on each host reached over ssh.
base::Result<std::vector<DiscoveredServer>> inspect_engines(const DiscoverOptions& options,
                                                            const plan::Auth& system,
                                                            const base::Clock& clock) {
  plan::ExecutorSpec spec;
  spec.type = options.podman ? "podman" : "docker";
  spec.update_compose = options.update_compose;
  const auto socket = options.socket.empty() && options.hosts.empty() ? socket_in_environment(spec)
                                                                      : options.socket;
  if (!socket.empty()) spec.socket = run::fs::absolute(socket);
  if (options.hosts.empty()) return inspect_containers(options, spec, system, clock);
  std::vector<DiscoveredServer> result;
  for (const auto& host : options.hosts) {
    auto discovered =
        inspect_containers(options, with_ssh_access(spec, options, host), system, clock);
    if (!discovered) return std::move(discovered).error().in(host);
    result.insert(result.end(), discovered->begin(), discovered->end());
  }
  return result;
}

// Inspects a server in a Pod. Uses the DNS name from the headless service, which is stable, unlike
// the Pod's address.
base::Result<DiscoveredServer> inspect(const platform::DiscoveredPod& found,
                                       plan::ExecutorSpec spec,
                                       const base::Clock& clock) {
  spec.type = "kubernetes";
  spec.pod = found.pod.name;
  spec.container = found.container;
  for (const auto port : found.ports) {
    const plan::Address monitor{found.host, port};
    const auto sample = sample_once(monitor, spec, clock);
    if (!sample.varz) continue;
    DiscoveredServer discovered{.monitor = monitor, .varz = *sample.varz, .routez = sample.routez};
    discovered.working_directory = "/";
    discovered.command = found.command;
    discovered.executor = spec;
    discovered.image = found.pod.image;
    discovered.address = found.host;
    read_config(discovered, monitor.host);
    return discovered;
  }
  return base::Error(
      base::ErrorCode::not_found,
      fmt::format(
          "Pod {}: no monitoring endpoint reachable at {}; run natsctl where names and addresses "
          "of Pods resolve, for example in the cluster (examples/statefulset/README.md)",
          found.pod.name,
          found.host));
}

base::Result<std::vector<DiscoveredServer>> inspect_pods(const DiscoverOptions& options,
                                                         const base::Clock& clock) {
  platform::Kubectl kubectl(options.kubernetes);
  const auto named = options.containers.empty() ? "" : options.containers.front();
  std::vector<DiscoveredServer> result;
  for (const auto& found : TRY(platform::find_pods(kubectl, options.stateful_set, named)))
    result.push_back(TRY(inspect(found, options.kubernetes, clock)));
  return result;
}

}  // namespace

bool is_client_url(const std::string& url) {
  return url.starts_with("nats://") || url.starts_with("tls://");
}

base::Result<std::vector<DiscoveredServer>> find_running_servers(const DiscoverOptions& options,
                                                                 const plan::Auth& system) {
  const auto clock = base::system_clock();
  std::vector<DiscoveredServer> servers;
  std::vector<std::string> client_urls;
  std::copy_if(
      options.urls.begin(), options.urls.end(), std::back_inserter(client_urls), is_client_url);
  for (const auto& url : options.urls) {
    if (is_client_url(url)) continue;
    auto address = monitor_address(url);
    if (!address) return std::move(address).error().in(url);
    auto discovered = inspect(*address, *clock);
    if (!discovered && discovered.error().code == base::ErrorCode::io) {
      return base::Error(
          base::ErrorCode::io,
          fmt::format(
              "{}: {}", address->text(), explain_no_monitoring(*address, discovered.error().what)));
    }
    servers.push_back(TRY(std::move(discovered)));
  }
  if (!servers.empty() && client_urls.empty()) TRY(add_others(servers, *clock));
  const bool in_containers = !options.containers.empty() || !options.project.empty();
  if (!in_containers && options.hosts.empty() && options.stateful_set.empty())
    inspect_remote_hosts(servers, options, system, *clock);
  for (const auto& host : in_containers ? std::vector<std::string>() : options.hosts) {
    const auto discovered =
        TRY(inspect_host(with_ssh_access({.type = "ssh"}, options, host), system, *clock));
    servers.insert(servers.end(), discovered.begin(), discovered.end());
  }
  if (!options.stateful_set.empty()) {
    const auto discovered = TRY(inspect_pods(options, *clock));
    servers.insert(servers.end(), discovered.begin(), discovered.end());
  } else if (in_containers) {
    const auto discovered = TRY(inspect_engines(options, system, *clock));
    servers.insert(servers.end(), discovered.begin(), discovered.end());
  }
  // Must come last: for a server found twice, the first entry is kept, and only the other sources
  // know how to reach its host.
  if (!client_urls.empty()) {
    const auto discovered = TRY(inspect_through_system_account(client_urls, system, *clock));
    servers.insert(servers.end(), discovered.begin(), discovered.end());
  }
  if (!servers.empty()) return servers;
  return base::Error(base::ErrorCode::invalid,
                     "no server given: specify a URL, hosts (--ssh), containers (--container, "
                     "--compose) or a StatefulSet (--statefulset)");
}

}  // namespace discover
