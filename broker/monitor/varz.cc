// SPDX-License-Identifier: Apache-2.0
#include "broker/monitor/endpoints.h"
#include "broker/monitor/listing.h"
#include "broker/monitor/snapshot.h"
#include "nats/monitoring.h"

#include <thread>

namespace broker {

namespace {

constexpr double kTlsTimeoutSeconds = 2;  // nats-server reports its default even without TLS

std::int64_t to_int64(std::uint64_t value) {
  return static_cast<std::int64_t>(value);
}

base::Json gateway_varz(const Gateways& gateways, const RemoteCluster& remote) {
  base::Json varz = base::Json::object({{"name", remote.name}});
  if (remote.tls) varz.set("tls_timeout", base::to_seconds(remote.tls->timeout));
  std::vector<std::string> urls;
  for (const nats::Url& url : remote.urls)
    urls.push_back(url.address().text());
  for (const KnownCluster& known : gateways.known()) {
    if (known.name == remote.name) urls = addresses(known);
  }
  varz.set("urls", urls);
  return varz;
}

nats::ClusterVarz cluster_varz(const MonitorContext& context) {
  const auto options = context.server.options();  // a reload may replace them
  const ClusterSettings& settings = options->cluster;
  nats::ClusterVarz varz;
  const Cluster* cluster = context.server.cluster();
  if (cluster == nullptr) {
    varz.name = context.server.client_info().cluster;
    return varz;
  }

  varz.name = cluster->name();
  varz.addr = settings.host;
  varz.cluster_port = cluster->address().port;
  varz.auth_timeout = base::to_seconds(settings.auth_timeout);
  for (const nats::Url& route : settings.routes)
    varz.urls.push_back(route.address().text());
  varz.tls_timeout = settings.tls ? base::to_seconds(settings.tls->timeout) : kTlsTimeoutSeconds;
  varz.tls_required = settings.tls.has_value();
  varz.tls_verify = settings.tls.has_value();
  varz.pool_size = cluster->settings()->pool.size;
  varz.write_timeout = to_string(settings.write_timeout);
  return varz;
}

// Unconfigured fields are omitted, as in nats-server.
base::Json websocket_varz(const MonitorContext& context) {
  base::Json varz = base::Json::object();
  const auto options = context.server.options();  // a reload may replace them
  const WebsocketOptions& settings = options->websocket;
  if (!settings.enabled()) return varz;
  const auto text = [&](std::string_view name, const std::string& value) {
    if (!value.empty()) varz.set(name, value);
  };
  const auto flag = [&](std::string_view name, bool value) {
    if (value) varz.set(name, true);
  };
  const auto list = [&](std::string_view name, const std::vector<std::string>& values) {
    if (!values.empty()) varz.set(name, values);
  };

  text("host", settings.host);
  varz.set("port", context.server.websocket_port());
  text("advertise", settings.advertise);
  text("no_auth_user", settings.no_auth_user);
  text("jwt_cookie", settings.jwt_cookie);
  if (settings.handshake_timeout.count() > 0) {
    varz.set("handshake_timeout", settings.handshake_timeout.count());
  }
  if (settings.auth_timeout && settings.auth_timeout->count() > 0) {
    varz.set("auth_timeout", base::to_seconds(*settings.auth_timeout));
  }
  flag("no_tls", settings.no_tls);
  flag("tls_map", settings.tls && settings.tls->map);
  if (settings.tls) list("tls_pinned_certs", settings.tls->settings.pinned_certs);
  flag("same_origin", settings.same_origin);
  list("allowed_origins", settings.allowed_origins);
  flag("compression", settings.compression);
  return varz;
}

// The URLs of a remote cluster include those learned by gossip.
base::Json gateway_varz(const MonitorContext& context) {
  base::Json varz = base::Json::object();
  const Gateways* gateways = context.server.gateways();
  if (gateways == nullptr) return varz;
  const GatewaySettings& settings = gateways->settings();
  varz.set("name", settings.name);
  varz.set("host", settings.host);
  varz.set("port", gateways->address().port);
  varz.set("auth_timeout", base::to_seconds(settings.auth_timeout));
  varz.set("tls_timeout",
           settings.tls ? base::to_seconds(settings.tls->timeout) : kTlsTimeoutSeconds);
  if (settings.tls) varz.set("tls_required", true);
  if (settings.tls) varz.set("tls_verify", true);
  if (!settings.advertise.empty()) varz.set("advertise", settings.advertise);
  if (settings.connect_retries != 0) varz.set("connect_retries", settings.connect_retries);
  if (settings.reject_unknown) varz.set("reject_unknown", true);
  if (settings.write_timeout) varz.set("write_timeout", to_string(settings.write_timeout));

  base::Json remotes = base::Json::array();
  for (const RemoteCluster& remote : settings.remotes)
    remotes.push(gateway_varz(*gateways, remote));
  if (!remotes.items().empty()) varz.set("gateways", std::move(remotes));
  return varz;
}

// Empty fields are omitted, as in nats-server.
base::Json leaf_varz(const MonitorContext& context) {
  base::Json json = base::Json::object();
  const LeafNodes* leafs = context.server.leafs();
  if (leafs == nullptr) return json;
  const auto settings = leafs->settings();
  if (settings->listens()) {
    json.set("host", settings->host);
    json.set("port", leafs->port());
    json.set("auth_timeout", base::to_seconds(settings->auth_timeout));
    json.set("tls_timeout",
             settings->tls ? base::to_seconds(settings->tls->timeout) : kTlsTimeoutSeconds);
    if (settings->tls) json.set("tls_required", true);
    if (settings->tls && settings->tls->verify) json.set("tls_verify", true);
  }
  if (settings->write_timeout) json.set("write_timeout", to_string(settings->write_timeout));

  if (settings->remotes.empty()) return json;
  base::Json list = base::Json::array();
  for (const LeafRemoteSettings& remote : settings->remotes) {
    base::Json each = base::Json::object();
    each.set("local_account",
             remote.account.empty() ? std::string(nats::kGlobalAccount) : remote.account);
    if (remote.tls) each.set("tls_timeout", base::to_seconds(remote.tls->timeout));
    std::vector<std::string> urls;
    for (const nats::Url& url : remote.urls)
      urls.push_back(url.address().text());
    each.set("urls", urls);
    if (!remote.deny_imports.empty() || !remote.deny_exports.empty()) {
      base::Json deny = base::Json::object();
      if (!remote.deny_exports.empty()) deny.set("exports", remote.deny_exports);
      if (!remote.deny_imports.empty()) deny.set("imports", remote.deny_imports);
      each.set("deny", std::move(deny));
    }
    list.push(std::move(each));
  }
  json.set("remotes", std::move(list));
  return json;
}

base::Json proxies_varz(const Options& options) {
  base::Json trusted = base::Json::array();
  for (const std::string& key : options.auth.trusted_proxies)
    trusted.push(base::Json::object({{"key", key}}));
  return base::Json::object({{"trusted", std::move(trusted)}});
}

// Version 1 JWTs have their type next to "nats", later versions inside it.
base::Json to_v2_claims(const base::Json& claims) {
  const base::Json* const type = claims.find("type");
  if (type == nullptr) return claims;
  base::Json nats = claims["nats"];
  nats.set("type", *type);
  nats.set("version", 1);
  base::Json result = base::Json::object();
  for (const auto& [name, value] : claims.fields()) {
    if (name != "type") result.set(name, name == "nats" ? nats : value);
  }
  return result;
}

void add_settings(nats::Varz& varz, const MonitorContext& context) {
  const Server& server = context.server;
  const auto options = server.options();
  const nats::ServerInfo info = server.client_info();

  varz.server_id = server.id();
  varz.server_name = server.name();
  varz.version = options->version;
  varz.proto = nats::kClientProtocol;
  varz.host = options->host;
  varz.port = server.client_port();
  varz.auth_required = context.server.clients().rules()->authenticator->configured();
  varz.connect_urls = info.connect_urls;
  varz.max_connections = options->limits.max_connections;
  varz.max_subscriptions = std::max<std::int64_t>(0, options->limits.max_subscriptions);
  varz.ping_interval = options->limits.ping_interval;
  varz.ping_max = options->limits.ping_max;
  varz.http_host = options->http_host.empty() ? options->host : options->http_host;
  varz.http_port = context.monitor_state.http_port;
  varz.http_base_path = options->http_base_path == "/" ? std::string{} : options->http_base_path;
  varz.https_port = context.monitor_state.https_port;
  varz.auth_timeout = base::to_seconds(context.server.clients().rules()->limits.auth_timeout);
  varz.max_control_line = to_int64(options->limits.max_control_line);
  varz.max_payload = to_int64(options->limits.max_payload);
  varz.max_pending = to_int64(options->limits.max_pending);

  varz.cluster = cluster_varz(context);
  varz.websocket = websocket_varz(context);
  varz.gateway = gateway_varz(context);
  varz.leaf = leaf_varz(context);

  varz.tls_timeout =
      options->tls ? base::to_seconds(options->tls->settings.timeout) : kTlsTimeoutSeconds;
  varz.tls_required = options->tls && !options->allow_non_tls;
  varz.tls_verify = options->tls && options->tls->settings.verify;
  varz.write_deadline = options->limits.write_deadline;
  varz.write_timeout = to_string(options->limits.write_timeout);
  varz.tags = options->tags;
  if (!options->metadata.empty()) varz.metadata = metadata_of(*options);
  if (!options->auth.trusted_proxies.empty()) varz.proxies = proxies_varz(*options);

  for (const TrustedOperator& one : options->trust.operators) {
    varz.trusted_operators_jwt.push_back(one.token);
    varz.trusted_operators_claim.push_back(to_v2_claims(one.claims.claims.body));
  }
  if (const auto& trusted = server.trusted())
    varz.pinned_account_fails = trusted->pinned_account_failures();
  if (options->has_system_account())
    varz.system_account = context.server.accounts().system().name();
}

void add_state(nats::Varz& varz, const MonitorContext& context, const Counters& counters) {
  Server& server = context.server;
  varz.start = server.started();
  varz.now = base::wall_now();
  varz.uptime = age(varz.start, varz.now);
  varz.mem = context.monitor_state.usage.resident_bytes();
  varz.cores = static_cast<int>(std::thread::hardware_concurrency());
  varz.gomaxprocs = static_cast<int>(server.workers().size());
  varz.cpu = context.monitor_state.usage.cpu_percent();

  varz.connections = server.clients().connected().load();
  varz.total_connections = to_int64(server.clients().total());
  varz.leafnodes = to_int64(server.leafs() != nullptr ? server.leafs()->size() : 0);
  varz.in_msgs = to_int64(counters.total.in_messages);
  varz.out_msgs = to_int64(counters.total.out_messages);
  varz.in_bytes = to_int64(counters.total.in_bytes);
  varz.out_bytes = to_int64(counters.total.out_bytes);
  varz.slow_consumers = to_int64(counters.slow_clients + counters.slow_routes +
                                 counters.slow_leafs + counters.slow_gateways);
  varz.slow_consumer_stats = nats::SlowConsumerStats{.clients = to_int64(counters.slow_clients),
                                                     .routes = to_int64(counters.slow_routes),
                                                     .gateways = to_int64(counters.slow_gateways),
                                                     .leafs = to_int64(counters.slow_leafs)};

  std::int64_t subscriptions = 0;
  for (const Account* account : server.accounts().all())
    subscriptions += to_int64(account->subscriptions().size());
  varz.subscriptions = subscriptions;
  for (const auto& [path, count] : context.monitor_state.counts.all())
    varz.http_req_stats.emplace_back(path, count);
  varz.config_load_time = server.options_loaded();
}

}  // namespace

base::Result<Answer> varz_page(const MonitorContext& context, const Query&) {
  Workers& workers = context.server.workers();
  nats::Varz varz;
  add_settings(varz, context);
  add_state(varz, context, TRY(total_counters(workers)));
  const Cluster* cluster = context.server.cluster();
  varz.routes = cluster != nullptr ? to_int64(cluster->routes().connection_count()) : 0;
  varz.remotes = cluster != nullptr ? to_int64(cluster->routes().size()) : 0;
  return Answer::json(varz.to_json());
}

}  // namespace broker
