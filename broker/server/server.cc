// SPDX-License-Identifier: Apache-2.0
#include "broker/server/server.h"

#include "broker/cluster/route_session.h"
#include "broker/dispatch/account_sharing.h"
#include "broker/leaf/leaf_session.h"
#include "broker/server/claims_loading.h"
#include "broker/server/eviction.h"
#include "broker/server/reload.h"
#include "broker/server/resolvers.h"
#include "broker/server/signals.h"
#include "broker/server/trust.h"
#include "broker/sessions/client_session.h"

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <utility>

namespace broker {

namespace {

// One worker per core by default; GOMAXPROCS overrides it, as in nats-server. Hosts with two cores
// get one worker: the other core is needed by the kernel's network stack and by local clients, and
// two workers spend more on passing messages and waking each other than the second one adds
// (tests/bench; larger hosts were not measured).
unsigned worker_count(const Options& options) {
  if (options.workers != 0) return options.workers;
  constexpr long kMaxWorkers = 256;
  const char* configured = std::getenv("GOMAXPROCS");  // NOLINT(concurrency-mt-unsafe): at start
  const long number = configured != nullptr ? std::strtol(configured, nullptr, 10) : 0;
  if (number > 0) return static_cast<unsigned>(std::min(number, kMaxWorkers));
  const unsigned cores = std::thread::hardware_concurrency();
  return cores <= 2 ? 1 : cores;
}

void log_preload_issues(const Options& options) {
  const std::time_t now = std::chrono::system_clock::to_time_t(std::chrono::system_clock::now());
  for (const PreloadIssues& found : preload_issues(options.trust, now)) {
    log::warn("Account [{}] has validation issues:", found.account);
    for (const Issue& issue : found.issues.list)
      log::warn("  - {}", issue.text);
  }
}

std::unique_ptr<HandshakeRate> make_handshake_rate(EventLoop& loop, const Options& options) {
  if (!options.tls || options.tls->max_handshakes <= 0) return nullptr;
  return std::make_unique<HandshakeRate>(loop, options.tls->max_handshakes);
}

}  // namespace

Server::Server(Options options, Reread reread)
    : key_(nats::make_nkey(nats::NkeyKind::server)),
      id_(key_.public_key),
      name_(options.server_name.empty() ? id_ : options.server_name),
      started_(base::wall_now()),
      reread_(std::move(reread)),
      handshake_rate_(make_handshake_rate(control_, options)),
      accounts_(options.system_account.empty() ? nats::kSystemAccount : options.system_account),
      clients_(dispatcher_, accounts_, ids_),
      workers_(worker_count(options)),
      internal_(workers_.at(0), dispatcher_, options.has_system_account() ? ++ids_ : 0),
      curve_key_(nats::make_nkey(nats::NkeyKind::curve)),
      callout_(internal_, accounts_, key_, curve_key_),
      options_(std::make_shared<const Options>(std::move(options))),
      options_loaded_(started_) {
  accounts_.on_account_added([this](Account& account) {
    if (Gateways* others = gateways()) others->account_added(account);
  });
  clients_.set_callout(callout_);
  set_trace_options(*options_);
  apply_rules(dispatcher_, accounts_, account_rules(*options_));

  auto authenticator = std::make_shared<const Authenticator>(options_->auth, accounts_);
  clients_.set_rules(make_rules(*options_, std::move(authenticator)));
  authenticator = std::make_shared<const Authenticator>(websocket_auth(*options_), accounts_);
  clients_.set_rules(make_websocket_rules(*options_, std::move(authenticator)),
                     ConnectionType::websocket);

  if (!options_->leaf.enabled()) return;
  const auto hosts = reachable_hosts(options_->leaf.host);
  leafs_ = std::make_unique<LeafNodes>(workers_,
                                       clients_,
                                       LeafIdentity{id_, name_, options_->version, hosts.front()},
                                       leaf_settings(*options_));
}

Server::~Server() {
  shut_down_workers();  // no effect after a regular shutdown
}

std::shared_ptr<const Options> Server::options() const {
  const std::lock_guard lock(mutex_);
  return options_;
}

base::WallTime Server::options_loaded() const {
  const std::lock_guard lock(mutex_);
  return options_loaded_;
}

base::Result<void> Server::announce(const std::vector<std::string>& notices) {
  const auto options = this->options();
  log::info("Starting nats-server");
  log::info("  Version:  {}", options->version);
  log::info("  Git:      [not set]");
  const std::string cluster = route_settings(*options).name;
  if (!cluster.empty()) log::info("  Cluster:  {}", cluster);
  log::info("  Name:     {}", name_);
  log::info("  ID:       {}", id_);

  if (has_plain_passwords(*options)) {
    log::warn("Plaintext passwords detected, use nkeys or bcrypt");
  }
  if (options->limits.max_payload > nats::kMaxPayloadWarnBytes) {
    log::warn(
        "Maximum payloads over {} are generally discouraged and could lead to poor performance",
        "8.00 MB");
  }
  if (!options->config_file.empty()) {
    log::info("Using configuration file: {}", options->config_file);
  }
  for (const std::string& line : trust_lines(options->trust))
    log::info("{}", line);
  if (!options->trust.operators.empty() && options->system_account.empty()) {
    log::warn("Trusted Operators should utilize a System Account");
  }
  for (const std::string& notice : notices)
    log::warn("{}", notice);
  log_preload_issues(*options);

  if (!options->pid_file.empty()) {
    auto written = write_pid_file(options->pid_file);
    if (!written) return std::move(written).error().in("Could not write pidfile");
  }

  if (options->https_port != 0 && options->http_port != 0) {
    return base::Error(
        base::ErrorCode::invalid,
        fmt::format("Can't start monitoring: can't specify both HTTP ({}) and HTTPs ({}) ports",
                    options->http_port,
                    options->https_port));
  }
  if (options->https_port != 0 && !options->tls) {
    return base::Error(base::ErrorCode::invalid,
                       "Can't start monitoring: TLS cert and key required for HTTPS");
  }
  if (options->has_system_account()) {
    log::debug("Created system account: \"{}\"", accounts_.system().name());
  }
  return {};
}

base::Result<void> Server::listen() {
  auto opened = open_listeners();
  // Started even if a listener failed: the monitor may be waiting for the workers' responses.
  workers_.start();
  running_ = true;
  if (!opened) return opened;
  if (gateways_) gateways_->start();
  if (cluster_) cluster_->start();
  if (leafs_) leafs_->start();
  write_ports_file();
  return {};
}

base::Result<void> Server::open_listeners() {
  const auto options = this->options();
  use_tls(TRY(load_stapled_tls(*options)), *options);
  TRY(open_gateways());
  TRY(open_websocket_listener());
  TRY(open_leafs());
  TRY(open_client_listener());
  log::info("Server is ready");
  return open_cluster();
}

base::Result<void> Server::open_client_listener() {
  const auto options = this->options();
  const nats::HostPort address{options->host, std::max(options->port, 0)};
  const auto failed = [&](const std::string& reason) {
    return base::Error(base::ErrorCode::io,
                       "Error listening on port: " + address.text() + ", \"" + reason + "\"");
  };
  if (options->port > 65535) {
    return failed("listen tcp: address " + std::to_string(options->port) + ": invalid port");
  }

  auto listener = Listener::open(
      control_, options->host, options->port, [this](Socket socket) { accept(std::move(socket)); });
  if (!listener) return failed(listener.error().what);
  client_listener_ = std::move(*listener);
  client_port_ = client_listener_->address().port;
  accepting_ = true;
  push_client_info();  // with the actual port

  log::info("Listening for client connections on {}",
            nats::HostPort{options->host, client_port_}.text());
  if (options->proxy_protocol) log::info("PROXY protocol enabled for client connections");
  if (options->tls) {
    log::info("TLS required for client connections");
    if (options->tls->handshake_first && options->tls->handshake_first->count() == 0) {
      log::warn("Clients that are not using \"TLS Handshake First\" option will fail to connect");
    }
  }
  return {};
}

// May wait for OCSP responders, for up to 30 s each.
base::Result<Server::StapledTls> Server::load_stapled_tls(const Options& options) {
  LoadedTls loaded = TRY(load_tls(options));
  auto stapler = std::make_unique<Stapler>(options.ocsp, [this] { shut_down(0); });
  TRY(stapler->add("Client", loaded.clients));
  TRY(stapler->add("Client", loaded.websockets));
  TRY(stapler->add("Router", loaded.routes));
  TRY(stapler->add("Gateway", loaded.gateways.own));
  return StapledTls{std::move(loaded), std::move(stapler)};
}

// Uses the certificates for new connections.
void Server::use_tls(StapledTls loaded, const Options& options) {
  tls_ = std::move(loaded.tls);
  stapler_ = std::move(loaded.stapler);
  stapler_->start();
  clients_.peer_status().preserve_revoked(options.preserve_revoked);
  if (cluster_) cluster_->set_tls(tls_.routes);
  if (gateways_) gateways_->set_tls(tls_.gateways);
  if (leafs_) leafs_->set_tls(tls_.leafs);
}

void Server::accept(Socket socket) {
  workers_.open_connection(std::move(socket), [this](Worker& worker, Socket opened) {
    ClientSession::make(worker, clients_, std::move(opened));
  });
}

void Server::set_trace_options(const Options& options) {
  workers_.trace_limits().max_bytes = options.max_traced_msg_len;
  workers_.trace_limits().headers_only = options.trace_headers;
}

int Server::run() {
  heap_trimmer_.start();
  if (!is_shut_down_) control_.run();
  return exit_code_;
}

void Server::abort_start() {
  shut_down_workers();
}

void Server::shut_down(int exit_code) {
  control_.post([this, exit_code] { do_shut_down(exit_code); });
}

void Server::enter_lame_duck() {
  control_.post([this] { do_enter_lame_duck(); });
}

void Server::reload() {
  reload([](const base::Result<void>&) {});
}

void Server::reload(std::function<void(base::Result<void>)> done) {
  reloads_.submit([this, done = std::move(done)] {
    auto next = std::make_shared<base::Result<NextConfig>>(read_next_config());
    control_.post([this, done, next] { done(do_reload(std::move(*next))); });
  });
}

void Server::reopen_log() {
  control_.post([] {
    if (log::reopen()) {
      log::info("File log re-opened");
    } else {
      log::info("File log re-open ignored, not a file logger");
    }
  });
}

void Server::on_signal(int number) {
  log::debug("Trapped \"{}\" signal", signal_name(number));
  switch (number) {
    case SIGINT:
      return shut_down(0);
    case SIGTERM:
      if (!lame_duck_) shut_down(1);  // exit code 0 only since 2.11
      return;
    case SIGHUP:
      return reload();
    case SIGUSR1:
      return reopen_log();
    case SIGUSR2:
      return enter_lame_duck();
    default:
      return;
  }
}

void Server::do_enter_lame_duck() {
  if (lame_duck_ || is_shut_down_) return;
  lame_duck_ = true;
  accepting_ = false;
  log::info("Entering lame duck mode, stop accepting new clients");
  client_listener_.reset();
  close_websocket_listener();
  if (before_lame_duck_) before_lame_duck_();

  const auto counts = workers_.call_all([](Worker& worker) {
    std::size_t count = 0;
    for_each_client(worker, [&](ClientSession&) { ++count; });
    return count;
  });
  std::size_t clients = 0;
  for (const std::size_t count : counts)
    clients += count;
  if (clients == 0) return do_shut_down(0);

  if (cluster_) cluster_->enter_lame_duck();
  push_client_info();
  lame_duck_notified_ = true;

  const auto options = this->options();
  const LameDuck::Plan plan{options->lame_duck_grace_period,
                            options->lame_duck_duration - options->lame_duck_grace_period};
  lame_duck_closer_ = std::make_unique<LameDuck>(
      control_,
      workers_,
      plan,
      [] { log::info("Closing existing clients"); },
      [this] { shut_down(0); });
}

void Server::do_shut_down(int exit_code) {
  if (is_shut_down_) return;
  exit_code_ = exit_code;
  log::info("Initiating Shutdown...");
  shut_down_workers();
  log::info("Server Exiting..");
  control_.stop();
}

void Server::shut_down_workers() {
  if (is_shut_down_) return;
  is_shut_down_ = true;
  accepting_ = false;
  lame_duck_closer_.reset();
  if (before_stopping_) before_stopping_();

  if (cluster_ && running_) cluster_->stop();
  if (gateways_ && running_) gateways_->stop();
  if (leafs_ && running_) leafs_->stop();
  if (client_listener_) {
    client_listener_.reset();
    log::debug("Client accept loop exiting..");
  }
  close_websocket_listener();

  workers_.stop();
  websocket_acceptors_.clear();
  remove_ports_file();
}

void Server::remove_ports_file() {
  if (ports_file_.empty()) return;
  if (std::remove(ports_file_.c_str()) != 0) {
    log::error("Error cleaning up ports file {}", ports_file_);
  }
  ports_file_.clear();
}

void Server::write_ports_file() {
  const auto options = this->options();
  if (options->ports_file_dir.empty()) return;

  ListenUrls urls;
  for (const std::string& host : reachable_hosts(options->host)) {
    urls.nats.push_back("nats://" + nats::HostPort{host, client_port_}.text());
  }
  urls.monitoring = monitor_urls_;
  if (websocket_port_ != 0) {
    const std::string scheme = options->websocket.tls ? "wss://" : "ws://";
    for (const std::string& host : reachable_hosts(options->websocket.host))
      urls.websocket.push_back(scheme + nats::HostPort{host, websocket_port_}.text());
  }
  if (cluster_) {
    for (const std::string& host : reachable_hosts(options->cluster.host)) {
      urls.cluster.push_back("nats://" + nats::HostPort{host, cluster_->address().port}.text());
    }
  }

  ports_file_ = ports_file_path(options->ports_file_dir);
  const auto written = broker::write_ports_file(ports_file_, urls);
  if (!written) {
    log::error("Error writing ports file ({}): {}", ports_file_, written.error().what);
    ports_file_.clear();
  }
}

// ---- INFO for clients

std::vector<std::string> Server::own_client_urls() const {
  const auto options = this->options();
  return own_urls(options->client_advertise, options->host, client_port_);
}

std::vector<std::string> Server::own_websocket_urls() const {
  const auto options = this->options();
  if (websocket_port_ == 0) return {};
  return own_urls(options->websocket.advertise, options->websocket.host, websocket_port_);
}

std::vector<std::string> Server::own_urls(const std::string& advertise,
                                          const std::string& host,
                                          int port) const {
  if (!accepts_clients()) return {};
  if (!advertise.empty()) {
    if (const auto advertised = nats::HostPort::parse(advertise, port)) {
      return {advertised->text()};
    }
  }
  std::vector<std::string> urls;
  for (const std::string& reachable : reachable_hosts(host))
    urls.push_back(nats::HostPort{reachable, port}.text());
  return urls;
}

nats::ServerInfo Server::client_info() const {
  const auto options = this->options();
  nats::ServerInfo info;
  info.server_id = id_;
  info.server_name = name_;
  info.version = options->version;
  info.proto = nats::kClientProtocol;
  info.host = options->host;
  info.port = client_port_;
  if (!options->client_advertise.empty()) {
    const auto advertised = nats::HostPort::parse(options->client_advertise, client_port_);
    if (advertised) {
      info.host = advertised->host;
      info.port = advertised->port;
    }
  }
  info.headers = options->limits.headers;
  info.max_payload = static_cast<std::int64_t>(options->limits.max_payload);
  // Lame duck mode is announced once; later INFO updates omit the flag.
  info.lame_duck = lame_duck_ && !lame_duck_notified_;
  info.xkey = curve_key_.public_key;

  if (const Cluster* others = cluster()) {
    ClusterState state = others->state();
    info.cluster = std::move(state.name);
    info.connect_urls = std::move(state.connect_urls);
    info.ws_connect_urls = std::move(state.websocket_urls);
  } else if (options->gateway.enabled()) {
    info.cluster = options->gateway.name;
  } else {
    info.cluster = options->cluster.name;  // may be set without a cluster port
    // A server with leaf node remotes but no cluster uses its own name as the cluster name.
    // Source: nats-server server/server.go (NewServer)
    if (info.cluster.empty() && !options->leaf.remotes.empty()) info.cluster = options->server_name;
  }
  return info;
}

std::shared_ptr<const ClientRules> Server::make_rules(
    const Options& options, std::shared_ptr<const Authenticator> authenticator) {
  auto rules = std::make_shared<ClientRules>();
  rules->limits = options.limits;
  rules->tags = options.tags;
  rules->proxy_protocol = options.proxy_protocol;
  rules->info = client_info();
  rules->info.ws_connect_urls.clear();  // for WebSocket clients only
  dispatcher_.set_cluster_name(rules->info.cluster);
  rules->info.auth_required = authenticator->required();
  rules->authenticator = std::move(authenticator);

  if (tls_.clients != nullptr && options.tls) {
    rules->tls = std::make_shared<const ClientTls>(ClientTls{
        tls_.clients, options.allow_non_tls, options.tls->handshake_first, handshake_rate_.get()});
    rules->info.tls_required = !options.allow_non_tls;
    rules->info.tls_available = options.allow_non_tls;
    rules->info.tls_verify = options.tls->settings.verify;
    // Allows time for the handshake. Source: nats-server server/opts.go (getDefaultAuthTimeout)
    if (!options.auth_timeout_given) {
      rules->limits.auth_timeout = options.tls->settings.timeout + std::chrono::seconds(1);
    }
  }
  return rules;
}

// WebSocket clients get the addresses of WebSocket listeners in INFO's regular fields.
// Source: nats-server server/client.go (generateClientInfoJSON); 2.9 still sent the client port
std::shared_ptr<const ClientRules> Server::make_websocket_rules(
    const Options& options, std::shared_ptr<const Authenticator> authenticator) {
  auto rules = std::make_shared<ClientRules>();
  rules->limits = websocket_limits(options);
  rules->tags = options.tags;
  rules->info = client_info();
  if (options.websocket.tls) rules->peer_status = options.websocket.tls->settings.peer_status;
  rules->info.host = options.websocket.host;
  rules->info.port = websocket_port_;
  rules->info.connect_urls = std::move(rules->info.ws_connect_urls);
  rules->info.ws_connect_urls.clear();
  rules->info.tls_required = rules->info.tls_available = tls_.websockets != nullptr;
  rules->info.tls_verify = options.tls && options.tls->settings.verify;
  rules->info.auth_required = authenticator->required();
  rules->authenticator = std::move(authenticator);
  return rules;
}

void Server::update_rules(const Options& options,
                          const std::shared_ptr<const Authenticator>& clients,
                          const std::shared_ptr<const Authenticator>& websockets,
                          bool reloaded) {
  publish_rules(make_rules(options, clients), ConnectionType::standard, reloaded);
  if (!options.websocket.enabled()) return;
  publish_rules(make_websocket_rules(options, websockets), ConnectionType::websocket, reloaded);
}

void Server::publish_rules(std::shared_ptr<const ClientRules> rules,
                           ConnectionType connection_type,
                           bool reloaded) {
  // A change of max_payload alone is enforced without a new INFO. Source: nats-server, checked on
  // 2.9 to 2.15
  nats::ServerInfo previous_info = clients_.rules(connection_type)->info;
  previous_info.max_payload = rules->info.max_payload;
  const bool info_changed = !(previous_info == rules->info);
  clients_.set_rules(rules, connection_type);

  workers_.post_all([rules, connection_type, reloaded, info_changed](Worker& worker) {
    for_each_client(worker, [&](ClientSession& client) {
      if (client.state().connection_type != connection_type) return;
      if (reloaded) client.reload(rules);
      if (info_changed && !client.is_closed()) client.send_info(rules);
    });
    if (!reloaded) return;
    for_each_leaf(worker, [](LeafSession& leaf) { leaf.update_account(); });
  });
}

void Server::push_client_info() {
  update_rules(*options(),
               clients_.rules()->authenticator,
               clients_.rules(ConnectionType::websocket)->authenticator,
               false);
}

// ---- routes, gateways, leaf nodes

// Called before open_cluster(), since routes send the gateway URL to other servers.
base::Result<void> Server::open_gateways() {
  const auto options = this->options();
  if (!options->gateway.enabled()) return {};

  GatewayIdentity identity;
  identity.server_id = id_;
  identity.server_name = name_;
  identity.version = options->version;
  identity.host = reachable_hosts(options->gateway.host).front();
  identity.headers = options->limits.headers;
  identity.max_payload = static_cast<std::int64_t>(options->limits.max_payload);
  identity.max_control_line = options->limits.max_control_line;
  identity.max_pending = options->limits.max_pending;

  gateways_ = std::make_unique<Gateways>(ServerContext{workers_, dispatcher_, accounts_, ids_},
                                         std::move(identity),
                                         gateway_settings(*options));
  gateways_->set_tls(tls_.gateways);
  if (const auto listening = gateways_->listen(); !listening) {
    return base::Error(base::ErrorCode::io,
                       "Error listening on gateway port: " + std::to_string(options->gateway.port) +
                           " - " + listening.error().what);
  }
  published_gateways_ = gateways_.get();
  return {};
}

base::Result<void> Server::open_cluster() {
  const auto options = this->options();
  if (!options->cluster.enabled()) return {};

  ClusterIdentity identity;
  identity.server_id = id_;
  identity.server_name = name_;
  identity.version = options->version;
  identity.headers = options->limits.headers;
  identity.max_payload = static_cast<std::int64_t>(options->limits.max_payload);
  identity.max_control_line = options->limits.max_control_line;
  identity.max_pending = options->limits.max_pending;
  identity.client_urls = own_client_urls();
  identity.websocket_urls = own_websocket_urls();
  if (leafs_) identity.leafnode_urls = leafs_->own_urls();

  cluster_ = std::make_unique<Cluster>(ServerContext{workers_, dispatcher_, accounts_, ids_},
                                       std::move(identity),
                                       route_settings(*options),
                                       [this] { control_.post([this] { on_cluster_changed(); }); });
  cluster_->set_tls(tls_.routes);
  if (const auto listening = cluster_->listen(); !listening) {
    cluster_.reset();
    return base::Error(base::ErrorCode::io,
                       "Error listening on router port: " + std::to_string(options->cluster.port) +
                           " - " + listening.error().what);
  }

  if (gateways_) gateways_->join(*cluster_);
  published_cluster_ = cluster_.get();
  on_cluster_changed();  // with the cluster's name
  return {};
}

base::Result<void> Server::open_leafs() {
  if (!leafs_) return {};
  leafs_->set_tls(tls_.leafs);
  // A server with leaf node remotes but no cluster uses its own name as the cluster name.
  // Source: nats-server server/server.go (leafNoCluster)
  const auto options = this->options();
  const bool is_standalone = !options->cluster.enabled() && !options->leaf.remotes.empty();
  const std::string& cluster = options->cluster.name;
  leafs_->set_cluster(cluster.empty() && is_standalone ? name_ : cluster, {});
  if (const auto listening = leafs_->listen(); !listening) {
    return base::Error(base::ErrorCode::io,
                       "Error listening on leafnode port: " + std::to_string(options->leaf.port) +
                           " - " + listening.error().what);
  }
  return {};
}

// Called when a server joined or left, or the cluster name has changed.
void Server::on_cluster_changed() {
  push_client_info();
  if (!leafs_ || !cluster_) return;
  ClusterState state = cluster_->state();
  const auto own = own_websocket_urls();
  std::erase_if(state.websocket_urls,
                [&](const std::string& url) { return std::ranges::contains(own, url); });
  leafs_->set_cluster(std::move(state.name),
                      {std::move(state.leafnode_urls), std::move(state.websocket_urls)});
}

// ---- reload (SIGHUP): applied completely or not at all

// Runs on a background thread, so that the server keeps accepting connections.
base::Result<Server::NextConfig> Server::read_next_config() {
  if (options()->config_file.empty()) {
    return base::Error(base::ErrorCode::refused,
                       "can only reload config when a file is provided using -c or --config");
  }
  ReadOptions read = TRY(reread_());
  TRY(validate(read.options));
  auto tls = TRY(load_stapled_tls(read.options));
  return NextConfig{std::move(read), std::move(tls)};
}

base::Result<void> Server::do_reload(base::Result<NextConfig> next) {
  if (is_shut_down_) return base::Error(base::ErrorCode::refused, "server is shutting down");
  auto done = try_reload(std::move(next));
  if (done) {
    // Waits until every worker has applied the new rules, before the log line reports success.
    workers_.call_all([](Worker&) { return true; });
    log::info("Reloaded server configuration");
  } else {
    log::error("Failed to reload server configuration: {}", done.error().what);
  }
  return done;
}

base::Result<void> Server::try_reload(base::Result<NextConfig> next) {
  auto [read, tls] = TRY(std::move(next));
  const auto before = options();
  Options& after = read.options;
  keep_bound_ports(*before, after);
  const ReloadPlan plan = TRY(plan_reload(*before, after));

  // Looks up the accounts in use with the new resolver.
  auto trusted = this->trusted();
  if (!(before->trust == after.trust)) {
    const auto old = std::exchange(trusted, TRY(make_trusted(after)));
    if (old != nullptr && trusted != nullptr) trusted->inherit_counters(*old);
  }

  if (plan.log_changed) TRY(log::configure(after.log));  // the last step that can fail
  use_tls(std::move(tls), after);
  for (const std::string& notice : read.notices)
    log::warn("{}", notice);
  for (const std::string& line : plan.lines)
    log::info("{}", line);

  apply_reload(*before, after, trusted);
  if (plan.pid_file_changed && !after.pid_file.empty()) {
    const auto written = write_pid_file(after.pid_file);
    if (!written) log::error("Could not write pidfile: {}", written.error().what);
  }
  if (plan.ports_file_changed) {
    remove_ports_file();
    write_ports_file();
  }

  if (plan.cluster_changed && cluster_) cluster_->reload(route_settings(after));
  if (plan.max_connections_changed) close_excess_clients(workers_, after.limits.max_connections);
  if (leafs_) leafs_->reload(leaf_settings(after));
  close_unpinned(workers_, *before, after);
  return {};
}

// Keeps the previous port setting if the new one is -1 (any free port), or the port that was bound
// for -1, so that neither counts as a change.
void Server::keep_bound_ports(const Options& before, Options& after) const {
  const auto keep_bound = [](int configured, int& reloaded, int bound) {
    if (reloaded < 0 || (configured < 0 && reloaded == bound)) reloaded = configured;
  };
  keep_bound(before.port, after.port, client_port_);
  keep_bound(before.websocket.port, after.websocket.port, websocket_port_);
  if (cluster_) keep_bound(before.cluster.port, after.cluster.port, cluster_->address().port);
  if (gateways_) keep_bound(before.gateway.port, after.gateway.port, gateways_->address().port);
  if (leafs_) keep_bound(before.leaf.port, after.leaf.port, leafs_->port());
}

void Server::apply_reload(const Options& before,
                          const Options& after,
                          const std::shared_ptr<OperatorAccounts>& trusted) {
  if (trusted != nullptr) reload_claims(accounts_, *trusted);
  set_trace_options(after);
  apply_account_rules(before, after);
  {
    const std::lock_guard lock(mutex_);
    options_ = std::make_shared<const Options>(after);
    options_loaded_ = base::wall_now();
  }

  const auto update_authenticator = [&](const AuthRules& rules, ConnectionType connection_type) {
    auto authenticator = clients_.rules(connection_type)->authenticator;
    const bool unchanged = authenticator->rules() == rules && authenticator->trusted() == trusted;
    return unchanged ? authenticator
                     : std::make_shared<const Authenticator>(rules, accounts_, trusted);
  };
  update_rules(after,
               update_authenticator(after.auth, ConnectionType::standard),
               update_authenticator(websocket_auth(after), ConnectionType::websocket),
               true);
}

// Accounts removed from the config remain, without any rules.
void Server::apply_account_rules(const Options& before, const Options& after) {
  std::vector<AccountRules> rules = account_rules(after);
  for (const AccountRules& old : account_rules(before)) {
    const bool named = std::any_of(rules.begin(), rules.end(), [&](const AccountRules& each) {
      return each.name == old.name;
    });
    if (!named) rules.push_back({.name = old.name});
  }
  const std::lock_guard lock(rules_mutex_);
  apply_rules(dispatcher_, accounts_, rules);
}

// ---- accounts in operator mode

base::Result<void> Server::prepare() {
  const auto options = this->options();
  const auto trusted = TRY(make_trusted(*options));
  if (trusted == nullptr) return {};
  // The URL must be reachable when the server starts; a reload does not check it.
  const auto& resolver = options->trust.resolver;
  if (resolver && resolver->kind == ResolverSettings::Kind::url)
    TRY(trusted->resolver()->fetch(""));
  TRY(find_system_account(accounts_, *options, *trusted));

  const auto make_authenticator = [&](const AuthRules& rules) {
    return std::make_shared<const Authenticator>(rules, accounts_, trusted);
  };
  clients_.set_rules(make_rules(*options, make_authenticator(options->auth)));
  clients_.set_rules(make_websocket_rules(*options, make_authenticator(websocket_auth(*options))),
                     ConnectionType::websocket);
  return {};
}

// Returns null if operator mode is not configured.
base::Result<std::shared_ptr<OperatorAccounts>> Server::make_trusted(const Options& options) {
  std::shared_ptr<OperatorAccounts> trusted;
  if (!options.auth.trust.enabled()) return trusted;
  auto resolver = TRY(make_resolver(options.trust));
  trusted = std::make_shared<OperatorAccounts>(
      options.auth.trust, accounts_, std::move(resolver), base::wall_now);
  trusted->set_change_listener([this, weak = std::weak_ptr(trusted)](Account& account) {
    on_claims_changed(account);
    workers_.fetch_thread().submit([this, weak, &account] {
      if (const auto accounts = weak.lock()) find_exporters(accounts_, account, *accounts);
    });
  });
  return trusted;
}

// Thread-safe. Recomputes exports and imports of all accounts, which may depend on these claims.
// Notifies the account's clients on their workers, and closes the oldest ones above its limit.
// Source: nats-server server/accounts.go (updateAccountClaimsWithRefresh)
void Server::on_claims_changed(Account& account) {
  apply_claimed_rules();
  const std::int64_t max_connections = account.settings()->rules.limits.max_connections;
  if (max_connections >= 0 && account.clients() > max_connections) {
    control_.post([this, &account, max_connections] {
      if (!is_shut_down_) close_oldest_clients(workers_, account, max_connections);
    });
  }
  workers_.post_all([&account](Worker& worker) {
    for_each_client(worker, [&](ClientSession& client) {
      client.on_account_changed(account);
      client.update_account();
    });
    for_each_leaf(worker, [&](LeafSession& leaf) { leaf.on_account_changed(account); });
  });
}

void Server::apply_claimed_rules() {
  const std::lock_guard lock(rules_mutex_);
  apply_rules(dispatcher_, accounts_, claimed_rules(accounts_));
}

void Server::close_newest_clients(Account& account, std::size_t count) {
  control_.post([this, &account, count] {
    if (!is_shut_down_) broker::close_newest_clients(workers_, account, count);
  });
}

// ---- WebSocket listener

base::Result<void> Server::open_websocket_listener() {
  const auto options = this->options();
  const WebsocketOptions& websocket = options->websocket;
  if (!websocket.enabled()) return {};

  for (unsigned index = 0; index < workers_.size(); ++index) {
    Worker& worker = workers_.at(index);
    websocket_acceptors_.push_back(std::make_unique<WebsocketAcceptor>(
        worker.loop(), [this, &worker](AcceptedUpgrade accepted) {
          accept_upgrade(worker, std::move(accepted));
        }));
  }

  auto listener = Listener::open(control_, websocket.host, websocket.port, [this](Socket socket) {
    accept_websocket(std::move(socket));
  });
  if (!listener) {
    return base::Error(base::ErrorCode::io,
                       "Unable to listen for websocket connections: " + listener.error().what);
  }
  websocket_listener_ = *std::move(listener);
  websocket_port_ = websocket_listener_->address().port;

  log::info("Listening for websocket clients on {}://{}",
            websocket.tls ? "wss" : "ws",
            nats::HostPort{websocket.host, websocket_port_}.text());
  if (!websocket.tls) {
    log::warn("Websocket not configured with TLS. DO NOT USE IN PRODUCTION!");
  }
  return {};
}

void Server::accept_websocket(Socket socket) {
  auto settings = std::make_shared<const AcceptorSettings>(
      acceptor_settings(options()->websocket, tls_.websockets));
  workers_.open_connection(
      std::move(socket), [this, settings = std::move(settings)](Worker& worker, Socket opened) {
        websocket_acceptors_[worker.index()]->open(std::move(opened), settings);
      });
}

void Server::accept_upgrade(Worker& worker, AcceptedUpgrade accepted) {
  if (accepted.upgrade.kind == Upgrade::Kind::leafnode) {
    if (leafs_ && options()->leaf.listens())
      return leafs_->accept(worker, std::move(accepted.link));
    log::error("Not configured to accept leaf node connections");
    return;  // the destructor closes the connection
  }
  auto cookies = read_cookies(options()->websocket, accepted.upgrade);
  ClientSession::make(
      worker,
      clients_,
      IncomingClient(std::move(accepted.link), ConnectionType::websocket, std::move(cookies)));
}

// Also closes connections whose handshake is not complete.
void Server::close_websocket_listener() {
  if (websocket_listener_ == nullptr) return;
  websocket_listener_.reset();
  if (!running_) return;
  workers_.post_all([this](Worker& worker) { websocket_acceptors_[worker.index()]->clear(); });
}

}  // namespace broker
