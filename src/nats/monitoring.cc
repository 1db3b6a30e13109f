// SPDX-License-Identifier: Apache-2.0
#include "nats/monitoring.h"

#include "base/printable.h"
#include "base/text.h"
#include "nats/json_fields.h"
#include "nats/permission_fields.h"
#include "nats/protocol.h"
#include "nats/version.h"

namespace nats {

using base::Json;

// Field lists of all endpoints in the order of the server, shared by FieldWriter and FieldReader.

template <class V, class T>
void describe_varz_settings(V& v, T& x) {
  v.always("server_id", x.server_id);
  v.always("server_name", x.server_name);
  v.always("version", x.version);
  v.always("proto", x.proto);
  v.always("go", x.go);
  v.always("host", x.host);
  v.always("port", x.port);
  v.omit_empty("auth_required", x.auth_required);
  v.omit_empty("tls_required", x.tls_required);
  v.omit_empty("tls_verify", x.tls_verify);
  v.omit_empty("ip", x.ip);
  v.omit_empty("connect_urls", x.connect_urls);
  v.always("max_connections", x.max_connections);
  v.omit_empty("max_subscriptions", x.max_subscriptions);
  v.always("ping_interval", x.ping_interval);
  v.always("ping_max", x.ping_max);
  v.always("http_host", x.http_host);
  v.always("http_port", x.http_port);
  v.always("http_base_path", x.http_base_path);
  v.always("https_port", x.https_port);
  v.always("auth_timeout", x.auth_timeout);
  v.always("max_control_line", x.max_control_line);
  v.always("max_payload", x.max_payload);
  v.always("max_pending", x.max_pending);
  v.always("cluster", x.cluster);
  v.always("gateway", x.gateway);
  v.always("leaf", x.leaf);
  v.always("mqtt", x.mqtt);
  v.always("websocket", x.websocket);
  v.always("jetstream", x.jetstream);
  v.always("tls_timeout", x.tls_timeout);
  v.always("write_deadline", x.write_deadline);
  v.omit_empty("write_timeout", x.write_timeout);
}

template <class V, class T>
void describe_varz_state(V& v, T& x) {
  v.always("start", x.start);
  v.always("now", x.now);
  v.always("uptime", x.uptime);
  v.always("mem", x.mem);
  v.always("cores", x.cores);
  v.always("gomaxprocs", x.gomaxprocs);
  v.always("cpu", x.cpu);
  v.always("connections", x.connections);
  v.always("total_connections", x.total_connections);
  v.always("routes", x.routes);
  v.always("remotes", x.remotes);
  v.always("leafnodes", x.leafnodes);
  v.always("in_msgs", x.in_msgs);
  v.always("out_msgs", x.out_msgs);
  v.always("in_bytes", x.in_bytes);
  v.always("out_bytes", x.out_bytes);
  v.always("slow_consumers", x.slow_consumers);
  v.always("subscriptions", x.subscriptions);
  v.always("http_req_stats", x.http_req_stats);
  v.always("config_load_time", x.config_load_time);
  v.always("config_digest", x.config_digest);
  v.omit_empty("tags", x.tags);
  v.omit_empty("metadata", x.metadata);
  v.omit_empty("proxies", x.proxies);
  v.omit_empty("trusted_operators_jwt", x.trusted_operators_jwt);
  v.omit_empty("trusted_operators_claim", x.trusted_operators_claim);
  v.omit_empty("system_account", x.system_account);
  v.omit_empty("pinned_account_fails", x.pinned_account_fails);
  v.always("slow_consumer_stats", x.slow_consumer_stats);
}

template <class V, Is<Varz> T>
void describe_fields(V& v, T& x) {
  describe_varz_settings(v, x);
  describe_varz_state(v, x);
}

template <class V, Is<ClusterVarz> T>
void describe_fields(V& v, T& x) {
  v.omit_empty("name", x.name);
  v.omit_empty("addr", x.addr);
  v.omit_empty("cluster_port", x.cluster_port);
  v.omit_empty("auth_timeout", x.auth_timeout);
  v.omit_empty("urls", x.urls);
  v.omit_empty("tls_timeout", x.tls_timeout);
  v.omit_empty("tls_required", x.tls_required);
  v.omit_empty("tls_verify", x.tls_verify);
  v.omit_empty("pool_size", x.pool_size);
  v.omit_empty("write_timeout", x.write_timeout);
}

template <class V, Is<SlowConsumerStats> T>
void describe_fields(V& v, T& x) {
  v.always("clients", x.clients);
  v.always("routes", x.routes);
  v.always("gateways", x.gateways);
  v.always("leafs", x.leafs);
}

template <class V, Is<SubInfo> T>
void describe_fields(V& v, T& x) {
  v.omit_empty("account", x.account);
  v.always("subject", x.subject);
  v.omit_empty("qgroup", x.qgroup);
  v.always("sid", x.sid);
  v.always("msgs", x.msgs);
  v.omit_empty("max", x.max);
  v.always("cid", x.cid);
}

template <class V, Is<TlsPeerCert> T>
void describe_fields(V& v, T& x) {
  v.omit_empty("subject", x.subject);
  v.omit_empty("spki_sha256", x.spki_sha256);
  v.omit_empty("cert_sha256", x.cert_sha256);
}

template <class V, Is<ConnInfo> T>
void describe_fields(V& v, T& x) {
  v.always("cid", x.cid);
  v.omit_empty("kind", x.kind);
  v.omit_empty("type", x.type);
  v.always("ip", x.ip);
  v.always("port", x.port);
  v.always("start", x.start);
  v.always("last_activity", x.last_activity);
  v.omit_empty("stop", x.stop);
  v.omit_empty("reason", x.reason);
  v.omit_empty("rtt", x.rtt);
  v.always("uptime", x.uptime);
  v.always("idle", x.idle);
  v.always("pending_bytes", x.pending_bytes);
  v.always("in_msgs", x.in_msgs);
  v.always("out_msgs", x.out_msgs);
  v.always("in_bytes", x.in_bytes);
  v.always("out_bytes", x.out_bytes);
  v.always("subscriptions", x.subscriptions);
  v.omit_empty("name", x.name);
  v.omit_empty("lang", x.lang);
  v.omit_empty("version", x.version);
  v.omit_empty("tls_version", x.tls_version);
  v.omit_empty("tls_cipher_suite", x.tls_cipher_suite);
  v.omit_empty("tls_peer_certs", x.tls_peer_certs);
  v.omit_empty("tls_first", x.tls_first);
  v.omit_empty("proxy", x.proxy);
  v.omit_empty("authorized_user", x.authorized_user);
  v.omit_empty("account", x.account);
  v.omit_empty("subscriptions_list", x.subscriptions_list);
  v.omit_empty("subscriptions_list_detail", x.subscriptions_list_detail);
  v.omit_empty("jwt", x.jwt);
  v.omit_empty("issuer_key", x.issuer_key);
  v.omit_empty("name_tag", x.name_tag);
  v.omit_empty("tags", x.tags);
}

template <class V, Is<Connz> T>
void describe_fields(V& v, T& x) {
  v.always("server_id", x.server_id);
  v.always("now", x.now);
  v.always("num_connections", x.num_connections);
  v.always("total", x.total);
  v.always("offset", x.offset);
  v.always("limit", x.limit);
  v.always("connections", x.connections);
}

template <class V, Is<RouteInfo> T>
void describe_fields(V& v, T& x) {
  v.always("rid", x.rid);
  v.always("remote_id", x.remote_id);
  v.always("remote_name", x.remote_name);
  v.always("did_solicit", x.did_solicit);
  v.always("is_configured", x.is_configured);
  v.always("ip", x.ip);
  v.always("port", x.port);
  v.always("start", x.start);
  v.always("last_activity", x.last_activity);
  v.omit_empty("import", x.import);
  v.omit_empty("export", x.export_);
  v.omit_empty("rtt", x.rtt);
  v.always("uptime", x.uptime);
  v.always("idle", x.idle);
  v.always("pending_size", x.pending_size);
  v.always("in_msgs", x.in_msgs);
  v.always("out_msgs", x.out_msgs);
  v.always("in_bytes", x.in_bytes);
  v.always("out_bytes", x.out_bytes);
  v.always("subscriptions", x.subscriptions);
  v.omit_empty("subscriptions_list", x.subscriptions_list);
  v.omit_empty("subscriptions_list_detail", x.subscriptions_list_detail);
  v.omit_empty("account", x.account);
  v.omit_empty("compression", x.compression);
}

template <class V, Is<Routez> T>
void describe_fields(V& v, T& x) {
  v.always("server_id", x.server_id);
  v.always("server_name", x.server_name);
  v.always("now", x.now);
  v.omit_empty("import", x.import);
  v.omit_empty("export", x.export_);
  v.always("num_routes", x.num_routes);
  v.always("routes", x.routes);
}

template <class V, Is<SubszPage> T>
void describe_fields(V& v, T& x) {
  v.always("server_id", x.server_id);
  v.always("now", x.now);
}

template <class V, Is<Subsz> T>
void describe_fields(V& v, T& x) {
  v.embedded("server_id", x.page);
  v.always("num_subscriptions", x.num_subscriptions);
  v.always("num_cache", x.num_cache);
  v.always("num_inserts", x.num_inserts);
  v.always("num_removes", x.num_removes);
  v.always("num_matches", x.num_matches);
  v.always("cache_hit_rate", x.cache_hit_rate);
  v.always("max_fanout", x.max_fanout);
  v.always("avg_fanout", x.avg_fanout);
  if (x.page) {
    v.always("total", x.page->total);
    v.always("offset", x.page->offset);
    v.always("limit", x.page->limit);
    v.omit_empty("subscriptions_list", x.page->subscriptions_list);
  }
}

template <class V, Is<Healthz> T>
void describe_fields(V& v, T& x) {
  v.always("status", x.status);
  v.omit_empty("status_code", x.status_code);
  v.omit_empty("error", x.error);
  v.omit_empty("errors", x.errors);
}

namespace {

// `required_field` is a field that every server sends. Without it, the response is not from a NATS
// server.
template <class T>
base::Result<T> parse_response(const Json& json,
                               std::string_view page,
                               std::string_view required_field) {
  if (json.find(required_field) == nullptr) {
    return base::Error(base::ErrorCode::protocol,
                       std::string(page) +
                           ": the response is not from a NATS server: missing field '" +
                           std::string(required_field) + "'");
  }
  T result;
  FieldReader reader(json);
  describe_fields(reader, result);
  return result;
}

}  // namespace

Json Varz::to_json() const {
  return write_all(*this);
}

Json SubInfo::to_json() const {
  return write_all(*this);
}

Json ConnInfo::to_json() const {
  return write_all(*this);
}

Json Connz::to_json() const {
  return write_all(*this);
}

Json Routez::to_json() const {
  return write_all(*this);
}

Json Subsz::to_json() const {
  return write_all(*this);
}

Json Healthz::to_json() const {
  return write_all(*this);
}

base::Result<Varz> Varz::from_json(const Json& json) {
  auto varz = TRY(parse_response<Varz>(json, "/varz", "server_id"));
  if (varz.version.empty() || Version::parse(varz.version)) return varz;
  return base::Error(base::ErrorCode::protocol, "invalid version " + base::quoted(varz.version));
}

base::Result<Connz> Connz::from_json(const Json& json) {
  auto connz = TRY(parse_response<Connz>(json, "/connz", "server_id"));
  // Any client controls these values, even an unauthenticated one, so they must not be able to
  // forge output lines or flood the terminal.
  constexpr std::size_t kMaxBytes = 200;
  for (auto& client : connz.connections) {
    for (auto* text : {&client.name, &client.lang, &client.version})
      *text = base::shortened(base::printable_line(*text), kMaxBytes);
    client.authorized_user = base::printable_line(client.authorized_user);
  }
  return connz;
}

base::Result<Routez> Routez::from_json(const Json& json) {
  return parse_response<Routez>(json, "/routez", "server_id");
}

base::Result<Subsz> Subsz::from_json(const Json& json) {
  return parse_response<Subsz>(json, "/subsz", "num_subscriptions");
}

base::Result<Healthz> Healthz::from_json(const Json& json) {
  return parse_response<Healthz>(json, "/healthz", "status");
}

std::string account_of(const ConnInfo& client) {
  return client.account.empty() ? kGlobalAccount : client.account;
}

}  // namespace nats
