// SPDX-License-Identifier: Apache-2.0
#include "tests/scenario/simulation/world.h"

#include "base/files.h"
#include "base/text.h"
#include "cluster/temp_node_access.h"
#include "config/config_digest.h"
#include "config/permissions.h"
#include "config/server_settings.h"
#include "nats/config_parser.h"
#include "nats/version.h"

#include <algorithm>
#include <fstream>

namespace simulation {

using base::Error;
using base::ErrorCode;
using base::Result;
using platform::Signal;

std::uint64_t Period::share_of(std::uint64_t total, base::Time time) const {
  if (!contains(time)) return total;
  return total * static_cast<std::uint64_t>((time - begin) / 1ms) /
         static_cast<std::uint64_t>(duration / 1ms);
}

Binary Binary::read(const fs::path& file) {
  Binary binary;
  std::string program;
  std::ifstream(file) >> program >> binary.version >> binary.defect;
  binary.version.erase(0, 1);
  return binary;
}

void Binary::write(const fs::path& file) const {
  fs::create_directories(fs::absolute(file).parent_path());
  std::ofstream(file) << "nats-server: v" << version << "\n" << defect;
  fs::permissions(file, fs::perms::owner_all);
}

Result<config::ServerConfig> load_config(const Binary& binary,
                                         const fs::path& file,
                                         const platform::Files& overlay,
                                         const std::map<std::string, std::string>& environment) {
  const auto variable = [&](const std::string& name) {
    return environment.contains(name) ? std::optional(environment.at(name))
                                      : nats::process_environment()(name);
  };
  const auto read = [&](const fs::path& path) {
    return overlay.contains(path) ? Result<std::string>(overlay.at(path)) : base::read_file(path);
  };
  const auto text = TRY(read(file));
  auto tree = TRY(nats::parse_config(text, file, variable, read));
  if (tree.find("no_such_key") != nullptr || binary.defect == "rejects-config")
    return Error(ErrorCode::invalid, file.string() + ":1:1: unknown field \"no_such_key\"");
  return config::ServerConfig(std::move(tree));
}

std::optional<std::string> digest_of(const Binary& binary, const config::ServerConfig& config) {
  if (nats::Version::parse(binary.version)->minor < 11) return std::nullopt;
  return config::digest_of_tree(config.tree());  // the real one, unless the config uses aliases
}

bool accepts_login(const config::ServerConfig& config,
                   const std::string& user,
                   const std::string& password) {
  const auto logins = config.client_auth();
  if (!logins || !logins->needed || (user.empty() && logins->anonymous)) return true;
  if (const auto text =
          logins->has_bcrypt_hash && !logins->passwords.contains(user) ? config.text() : "";
      text.find("$2a$00$") != std::string::npos)
    return text.find("$2a$00$" + password) != std::string::npos;
  const auto expected = logins->passwords.find(user);
  return logins->accounts.contains(user) &&
         (expected == logins->passwords.end() || expected->second == password);
}

bool World::reaches(const Host* host) {
  before_request();
  return !is_natsctl_dead && (host == nullptr || !host->is_unreachable);
}

void World::load(Server& server, config::ServerConfig config) const {
  auto settings = config::settings_in(config);
  auto& varz = server.varz;
  varz.server_name = config.name();
  varz.host = config.address(config::Listener::clients).host;
  varz.port = config.address(config::Listener::clients).port;
  varz.http_host = config.http_address().host;
  varz.http_port = config.http_address().port;
  varz.cluster = {.name = server.binary.defect == "isolated" ? "alone" : config.cluster_name(),
                  .addr = config.address(config::Listener::cluster).host,
                  .cluster_port = config.address(config::Listener::cluster).port};
  for (const auto& route : base::split(settings["cluster.routes"], ','))
    varz.cluster.urls.emplace_back(base::trim(route));
  if (!varz.version.starts_with("2.9.")) varz.cluster.pool_size = 3;
  varz.auth_required = settings["authorization"] == config::kOn;
  varz.max_connections = std::stoll(settings["max_connections"]);
  varz.max_subscriptions = std::stoll(settings["max_subscriptions"]);
  varz.max_payload = std::stoll(settings["max_payload"]);
  varz.max_pending = std::stoll(settings["max_pending"]);
  varz.max_control_line = std::stoll(settings["max_control_line"]);
  varz.ping_max = std::stoi(settings["ping_max"]);
  varz.ping_interval = *base::parse_duration(settings["ping_interval"]);
  varz.write_deadline = *base::parse_duration(settings["write_deadline"]);
  varz.system_account = config.system_account();
  varz.tags = config.tags();
  varz.config_load_time = clock.wall();
  varz.config_digest = digest_of(server.binary, config);
  server.config = std::move(config);
}

void World::while_running(Host& host, base::nanoseconds delay, std::function<void()> event) {
  clock.after(delay, [&host, id = host.server->id, run = std::move(event)] {
    if (host.server && host.server->id == id) run();
  });
}

Result<void> World::start(Host& host) {
  const auto binary = Binary::read(host.next_binary);
  host.starts.push_back(binary.version);
  auto config = load_config(binary, host.config, {}, host.environment);
  if (binary.defect == "exits" || binary.version == host.unstartable_version)
    config = Error(ErrorCode::io, "cannot open the sky");
  if (!config) {
    host.log += "nats-server: " + config.error().what + "\n";
    return Error(ErrorCode::io, "the server exited: " + config.error().what);
  }
  host.has_crashed = false;
  std::erase_if(closed_routes, [&](const auto& route) {
    return route.first == host.name || route.second == host.name;
  });
  host.updated_at.reset();
  auto& server = host.server.emplace();
  server.process = {{++last_pid_, 1},
                    host.next_binary,
                    {"nats-server", "-c", host.config},
                    {},
                    host.active_release};
  server.varz.server_id = server.id = fmt::format("N{}{}", host.name, last_pid_);
  server.varz.version = binary.defect.starts_with("2.") ? binary.defect : binary.version;
  server.varz.start = clock.wall();
  server.binary = binary;
  load(server, *std::move(config));
  host.log += "[1] [INF] Starting nats-server\n";
  if (binary.defect == "unauthorized")
    host.log += "[1] [ERR] 127.0.0.1:6222 - rid:4 - Route Error 'Authorization Violation'\n";
  if (binary.version == host.crashing_version)
    while_running(host, host.time_to_crash, [this, &host] {
      if (host.server->binary.version == host.crashing_version) crash(host);
    });
  if (binary.defect == "hangs") return {};
  const auto delay = 200ms + std::exchange(host.delay, {});
  server.store_recovery = {clock.now() + delay, host.recovery_time};
  server.lag = {clock.now() + delay + host.recovery_time, host.catch_up_time};
  while_running(host, delay, [&server] { server.process.listens = {server.varz.http_port}; });
  while_running(host, delay + host.recovery_time, [this, &server] {
    server.is_listening = true;
    server.process.listens = {
        server.varz.port, server.varz.cluster.cluster_port, server.varz.http_port};
    std::erase(server.process.listens, 0);
    elect_leaders();
  });
  return {};
}

void World::signal(Host& host, Signal signal) {
  if (signal == Signal::reload) {
    while_running(host, 10ms + std::exchange(host.delay, {}), [this, &host] { reload(host); });
  } else if (signal == Signal::lame_duck) {
    enter_lame_duck_mode(host);
  } else if (stops_server(signal)) {
    end_process(host);
  }
}

void World::reload(Host& host) {
  if (std::exchange(host.crashes_on_reload, false)) {
    host.log += "panic: runtime error: invalid memory address\n";
    return crash(host);
  }
  auto next = load_config(host.server->binary, host.config, {}, host.environment);
  auto before = config::settings_in(host.server->config);
  for (const std::string key : {"server_name", "listen", "max_subscriptions", "max_pending"}) {
    if (next && config::settings_in(*next)[key] != before[key])
      next = Error(ErrorCode::refused, "config reload not supported for " + key);
  }
  if (host.rejects_requests) next = Error(ErrorCode::refused, "too many open files");
  if (!next) {
    host.log += "[1] [ERR] Failed to reload server configuration: " + next.error().what + "\n";
    return;
  }
  ++host.reloads;
  if (config::settings_in(*next)["cluster.routes"] != before["cluster.routes"])
    host.cut_off_from.clear();
  update_routes(host, *next);
  load(*host.server, *std::move(next));
  for (auto& client : clients) {
    if (client.host == host.name) authorize(client);
  }
}

void World::update_routes(const Host& host, const config::ServerConfig& next) {
  const auto lists = [](const config::ServerConfig& config, const std::string& pod) {
    return std::ranges::any_of(
        config.routes(), [&](const nats::Url& url) { return url.host.starts_with(pod + "."); });
  };
  for (const auto& [name, other] : hosts) {
    if (name == host.name || !other.server) continue;
    if (lists(next, name))
      closed_routes.erase(std::minmax(name, host.name));
    else if (lists(host.server->config, name) && !lists(other.server->config, host.name))
      closed_routes.insert(std::minmax(name, host.name));
  }
}

bool World::has_route(const Host& one, const Host& other) const {
  return one.name != other.name && one.is_in_cluster() && other.is_in_cluster() &&
         one.cut_off_from != other.name && other.cut_off_from != one.name &&
         !closed_routes.contains(std::minmax(one.name, other.name));
}

void World::enter_lame_duck_mode(Host& host) {
  auto& server = *host.server;
  server.is_in_lame_duck_mode = true;
  std::erase(server.process.listens, server.varz.port);
  elect_leaders();
  const bool has_clients = !server.clients.empty();
  while_running(host, has_clients ? server.config.lame_duck().grace : 100ms, [this, &host] {
    end_process(host);
  });
}

void World::end_process(Host& host) {
  for (auto& client : clients) {
    if (client.host == host.name) disconnect(client, "Server Shutdown");
  }
  host.server.reset();
  host.down_since = clock.now();
  elect_leaders();
  if (std::exchange(host.is_restarting, false)) static_cast<void>(start(host));
}

void World::crash(Host& host) {
  if (!host.server) return;
  host.exits.push_back({host.server->process.id, "SIGKILL"});
  before_exit(host);
  host.has_crashed = true;
  end_process(host);
  if (!host.is_supervised) return;
  clock.after(1s, [this, &host] {
    if (!host.server) static_cast<void>(start(host));
  });
}

void World::stop_by_hand(Host& host) {
  if (!host.server) return;
  host.exits.push_back({host.server->process.id, {}});
  before_exit(host);
  end_process(host);
}

void World::connect(Client& client, Host& host) {
  client.host = host.name;
  client.connection.cid = ++last_cid_;
  client.connection.port = 40'000 + static_cast<int>(last_cid_);
  client.connection.start = client.connection.last_activity = clock.wall();
  host.server->clients[last_cid_] = &client;
  if (std::ssize(host.server->clients) > host.server->varz.max_connections)
    return disconnect(client, "Maximum Connections Exceeded");
  if (host.auth_time > 0s) return queue_authentication(client, host);
  authorize(client);
}

// A client whose authentication times out stops reconnecting.
void World::queue_authentication(Client& client, Host& host) {
  constexpr base::nanoseconds kAuthTimeout = 2s;
  client.connection.subscriptions = 0;
  client.connection.subscriptions_list.clear();
  auto& done = host.server->authenticates_until;
  done = std::max(done, clock.now()) + host.auth_time;
  const base::nanoseconds delay = done - clock.now();
  while_running(host, std::min(delay, kAuthTimeout), [=, this, &client, &host, cid = last_cid_] {
    if (!host.server->clients.contains(cid)) return;
    if (delay <= kAuthTimeout) return authorize(client);
    client.reconnects = false;
    disconnect(client, "Authentication Timeout");
  });
}

void World::authorize(Client& client) {
  const auto& server = *hosts.at(client.host).server;
  auto& connection = client.connection;
  connection.subscriptions_list = client.subjects;
  if (!accepts_login(server.config, connection.authorized_user, client.password) ||
      server.binary.defect == "rejects-" + connection.name)
    return disconnect(client, "Authentication Failure");
  const auto permission =
      config::permissions_by_user(server.config)[connection.authorized_user].subscribe;
  std::erase_if(connection.subscriptions_list,
                [&](const auto& subject) { return !permission.allows(subject); });
  connection.subscriptions = std::ssize(connection.subscriptions_list);
}

void World::disconnect(Client& client, const std::string& reason) {
  const auto previous = std::exchange(client.host, {});
  hosts.at(previous).server->clients.erase(client.connection.cid);
  auto& closed = hosts.at(previous).server->closed.emplace_back(client.connection);
  closed.stop = clock.wall();
  closed.reason = reason;
  if (client.reconnects) reconnect(client, previous);
}

// Libraries choose at random. Here the connection ID decides. A leaf node tries its servers in turn.
void World::reconnect(Client& client, const std::string& previous) {
  clock.after(client.reconnect_wait, [this, &client, previous] {
    std::vector<Host*> candidates;
    for (auto& [name, host] : hosts) {
      if (host.accepts_clients() && (client.only_server.empty() || client.only_server == name) &&
          !std::ranges::contains(host.server->varz.tags, cluster::kAccessOnlyTag))
        candidates.push_back(&host);
    }
    if (candidates.empty()) return reconnect(client, previous);
    const auto next =
        std::ranges::upper_bound(candidates, previous, {}, &Host::name) - candidates.begin();
    const auto choice =
        client.connection.kind == "Leafnode" ? static_cast<std::uint64_t>(next) : last_cid_;
    connect(client, *candidates[choice % candidates.size()]);
  });
}

bool World::has_jetstream(const std::string& name) const {
  const auto& host = hosts.at(name);
  return host.is_in_cluster() && host.accepts_clients() && !host.server->has_disabled_jetstream &&
         std::ranges::contains(jetstream.peers, name);
}

std::string World::successor(const std::vector<std::string>& peers,
                             const std::string& leader) const {
  std::set<std::string> voters;
  for (const auto& peer : peers) {
    if (has_jetstream(peer)) voters.insert(peer);
  }
  if (2 * voters.size() <= peers.size()) return {};
  const auto next = voters.upper_bound(leader);
  return next == voters.end() ? *voters.begin() : *next;
}

void World::start_election(const std::string& group, const std::string& winner) {
  elections_[group] = {clock.now() + election_time, winner};
  if (election_time > 0s) clock.after(election_time, [this] { elect_leaders(); });
}

void World::elect_leaders() {
  const auto elect =
      [&](const std::string& group, const std::vector<std::string>& peers, std::string& leader) {
        const auto can_lead = [&](const std::string& name) {
          return std::ranges::contains(peers, name) && has_jetstream(name);
        };
        const auto next = successor(peers, leader);
        if (next.empty()) return leader.clear();
        if (!elections_.contains(group)) {
          if (can_lead(leader)) return;
          start_election(group, next);
        }
        const auto [end, winner] = elections_.at(group);
        if (clock.now() < end) return leader.clear();
        leader = can_lead(winner) ? winner : next;
        elections_.erase(group);
        if (group.empty() && !hosts.at(leader).defers_snapshots)
          hosts.at(leader).updated_at.reset();
      };
  elect({}, jetstream.peers, jetstream.meta_leader);
  for (auto& stream : jetstream.streams) {
    elect(stream.name, stream.copies, stream.leader);
    const auto ongoing = std::ranges::find_if(outages, [&](const Outage& outage) {
      return outage.stream == stream.name && outage.until == base::WallTime::max();
    });
    if (ongoing == outages.end() && stream.leader.empty())
      outages.push_back({stream.name, clock.wall()});
    else if (ongoing != outages.end() && !stream.leader.empty())
      ongoing->until = clock.wall();
  }
}

bool World::needs_meta_snapshot(const Host& host) const {
  return host.updated_at && (host.defers_snapshots || clock.now() < *host.updated_at + 1min);
}

bool World::is_recovering_store(const Host& host) const {
  return host.server && host.server->store_recovery.contains(clock.now());
}

bool World::is_lagging(const Host& host) const {
  return host.server && host.server->lag.contains(clock.now());
}

std::uint64_t World::last_sequence(const support::FakeStream& stream, const Host& host) const {
  if (!is_lagging(host) || stream.leader == host.name) return stream.last;
  const auto& frozen_at = host.server->frozen_at;
  return frozen_at.contains(stream.name) ? frozen_at.at(stream.name)
                                         : host.server->lag.share_of(stream.last, clock.now());
}

void World::repeat(base::nanoseconds interval, std::function<bool()> tick) {
  clock.after(interval, [this, interval, run = std::move(tick)] {
    if (run()) repeat(interval, run);
  });
}

void World::write_file(const fs::path& file, const std::string& text) {
  const auto path = fs::absolute(file);
  fs::create_directories(path.parent_path());
  std::ofstream(path) << text;
  change_times_[path] = clock.wall();
  fs::last_write_time(path, std::chrono::file_clock::from_sys(clock.wall()));
}

base::WallTime World::change_time(const fs::path& file) const {
  return change_times_.contains(file) ? change_times_.at(file) : base::WallTime();
}

}  // namespace simulation
