// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "base/units.h"
#include "nats/server_info.h"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

// NATS server monitoring data: /varz, /connz, /routez, /subsz and /healthz.
//
// nats-broker writes these structs with to_json(), and natsctl parses responses from nats-server
// 2.9 to 2.15 with from_json(). Field names and order match nats-server.
//
// Parsing is lenient: a field that is missing or has the wrong type stays empty. Fields are
// std::optional where "missing" must be distinguished from 0 or "". A response that is not from a
// NATS server (not an object, or without server_id) is an error. to_json() omits empty optionals,
// and empty fields that Go marks omitempty.
//
// /jsz is in jetstream.h.
// Source: nats-server server/monitor.go; observed on 2.9.10, 2.10.27 and 2.15.1.
namespace nats {

// The cluster block of /varz. Empty if the server is not clustered.
struct ClusterVarz {
  std::string name = {};
  std::string addr = {};  // bind address of the route listener
  int cluster_port = 0;
  double auth_timeout = 0;             // seconds
  std::vector<std::string> urls = {};  // configured routes, host:port
  double tls_timeout = 0;              // seconds
  bool tls_required = false;
  bool tls_verify = false;
  std::optional<int> pool_size = {};  // 2.10+
  std::string write_timeout = {};     // 2.12+, only if configured
};

// Slow consumers by kind of connection (2.10+).
struct SlowConsumerStats {
  std::int64_t clients = 0;
  std::int64_t routes = 0;
  std::int64_t gateways = 0;
  std::int64_t leafs = 0;
};

struct Varz {
  std::string server_id = {};  // changes at every start, so it reveals restarts
  std::string server_name = {};
  std::string version = {};
  int proto = 0;
  std::string go = {};
  std::string host = {};
  int port = 0;
  bool auth_required = false;
  bool tls_required = false;
  bool tls_verify = false;
  std::string ip = {};
  std::vector<std::string> connect_urls = {};
  std::int64_t max_connections = 0;
  std::int64_t max_subscriptions = 0;
  base::nanoseconds ping_interval{};
  int ping_max = 0;
  std::string http_host = {};
  int http_port = 0;
  std::string http_base_path = {};
  int https_port = 0;
  double auth_timeout = 0;  // seconds
  std::int64_t max_control_line = 0;
  std::int64_t max_payload = 0;
  std::int64_t max_pending = 0;
  ClusterVarz cluster = {};
  // `gateway`, `leaf`, `mqtt`, `websocket` and `jetstream` are empty objects if the corresponding
  // feature is disabled.
  base::Json gateway = base::Json::object();
  base::Json leaf = base::Json::object();
  base::Json mqtt = base::Json::object();
  base::Json websocket = base::Json::object();
  base::Json jetstream = base::Json::object();
  double tls_timeout = 0;  // seconds
  base::nanoseconds write_deadline{};
  std::string write_timeout = {};  // 2.12+, only if configured
  base::WallTime start{};
  base::WallTime now{};
  std::string uptime = {};  // "1y2d3h4m5s"
  std::int64_t mem = 0;
  int cores = 0;
  int gomaxprocs = 0;
  double cpu = 0;  // percent of one core
  std::optional<std::int64_t> connections = {};
  std::optional<std::int64_t> total_connections = {};
  std::optional<std::int64_t> routes = {};  // number of connections; a 2.10+ peer counts four times
  // Number of distinct servers connected by routes. Use this rather than `routes` to check for a
  // full mesh.
  std::optional<std::int64_t> remotes = {};
  std::optional<std::int64_t> leafnodes = {};
  std::optional<std::int64_t> in_msgs = {};
  std::optional<std::int64_t> out_msgs = {};
  std::optional<std::int64_t> in_bytes = {};
  std::optional<std::int64_t> out_bytes = {};
  std::optional<std::int64_t> slow_consumers = {};
  std::optional<std::int64_t> subscriptions = {};
  // Request count for each monitoring path.
  std::vector<std::pair<std::string, std::int64_t>> http_req_stats = {};
  base::WallTime config_load_time{};
  std::optional<std::string> config_digest = {};  // 2.11+: "sha256:..." or ""
  std::vector<std::string> tags = {};
  std::optional<base::Json> metadata = {};  // 2.12+: {"rack": "7"}
  std::optional<base::Json> proxies = {};   // 2.12+: {"trusted": [{"key": "N…"}]}
  std::vector<std::string> trusted_operators_jwt = {};
  std::vector<base::Json> trusted_operators_claim = {};
  std::string system_account = {};
  std::int64_t pinned_account_fails = 0;
  std::optional<SlowConsumerStats> slow_consumer_stats = {};  // 2.10+

  base::Json to_json() const;
  static base::Result<Varz> from_json(const base::Json& json);
};

// Details of a subscription, in /connz?subs=detail, /routez?subs=detail and /subsz?subs=1.
struct SubInfo {
  std::string account = {};
  std::string subject = {};
  std::string qgroup = {};
  std::string sid = {};
  std::int64_t msgs = 0;
  std::int64_t max = 0;  // 0: unlimited
  std::uint64_t cid = 0;

  base::Json to_json() const;
};

// A certificate presented by a client.
struct TlsPeerCert {
  std::string subject = {};
  std::string spki_sha256 = {};  // hex digest of the public key
  std::string cert_sha256 = {};  // hex digest of the certificate

  bool operator==(const TlsPeerCert&) const = default;
};

// A client connection in /connz.
struct ConnInfo {
  std::uint64_t cid = 0;
  std::string kind = {};  // "Client", "Leafnode"
  std::string type = {};  // "nats", "websocket", "mqtt"
  std::string ip = {};
  int port = 0;
  base::WallTime start{};
  base::WallTime last_activity{};
  std::optional<base::WallTime> stop = {};  // closed connections only
  std::string reason = {};                  // closed connections only
  std::string rtt = {};                     // "129µs"
  std::string uptime = {};
  std::string idle = {};
  std::int64_t pending_bytes = 0;
  std::int64_t in_msgs = 0;
  std::int64_t out_msgs = 0;
  std::int64_t in_bytes = 0;
  std::int64_t out_bytes = 0;
  std::int64_t subscriptions = 0;
  std::string name = {};
  std::string lang = {};
  std::string version = {};
  std::string tls_version = {};
  std::string tls_cipher_suite = {};
  std::vector<TlsPeerCert> tls_peer_certs = {};
  bool tls_first = false;  // the TLS handshake preceded INFO
  std::optional<base::Json> proxy =
      {};  // 2.12+: {"key": "N…"}, the trusted proxy of the connection
  std::string authorized_user = {};
  std::string account = {};
  std::vector<std::string> subscriptions_list = {};
  std::vector<SubInfo> subscriptions_list_detail = {};
  std::string jwt = {};  // this and the next three fields are set for users with JWTs
  std::string issuer_key = {};
  std::string name_tag = {};
  std::vector<std::string> tags = {};

  base::Json to_json() const;
};

// Monitoring omits the name of the default account.
std::string account_of(const ConnInfo& client);

struct Connz {
  std::string server_id = {};
  base::WallTime now{};
  std::int64_t num_connections = 0;  // on this page
  std::int64_t total = 0;            // on all pages
  std::int64_t offset = 0;
  std::int64_t limit = 0;
  std::vector<ConnInfo> connections = {};

  base::Json to_json() const;
  static base::Result<Connz> from_json(const base::Json& json);
};

// A route connection in /routez. With route pooling (2.10+), several connections share the same
// `remote_id`.
struct RouteInfo {
  std::uint64_t rid = 0;
  std::string remote_id = {};
  std::optional<std::string> remote_name = {};  // 2.10+
  bool did_solicit = false;
  bool is_configured = false;
  std::string ip = {};
  int port = 0;
  base::WallTime start{};
  base::WallTime last_activity{};
  std::optional<SubjectPermissions> import = {};
  std::optional<SubjectPermissions> export_ = {};
  std::string rtt = {};
  std::string uptime = {};
  std::string idle = {};
  std::int64_t pending_size = 0;
  std::int64_t in_msgs = 0;
  std::int64_t out_msgs = 0;
  std::int64_t in_bytes = 0;
  std::int64_t out_bytes = 0;
  std::int64_t subscriptions = 0;
  std::vector<std::string> subscriptions_list = {};
  std::vector<SubInfo> subscriptions_list_detail = {};
  std::string account = {};      // set on connections dedicated to one account
  std::string compression = {};  // 2.10+
};

struct Routez {
  std::string server_id = {};
  std::optional<std::string> server_name = {};  // 2.10+
  base::WallTime now{};
  std::optional<SubjectPermissions> import = {};
  std::optional<SubjectPermissions> export_ = {};
  std::int64_t num_routes = 0;
  std::vector<RouteInfo> routes = {};

  base::Json to_json() const;
  static base::Result<Routez> from_json(const base::Json& json);
};

// The /subsz fields that nats-server 2.9 and 2.10 return only if the request asks for the
// subscription list.
struct SubszPage {
  std::string server_id = {};
  base::WallTime now{};
  std::int64_t total = 0;
  std::int64_t offset = 0;
  std::int64_t limit = 0;
  std::vector<SubInfo> subscriptions_list = {};
};

struct Subsz {
  std::optional<SubszPage> page = {};
  std::int64_t num_subscriptions = 0;
  std::int64_t num_cache = 0;
  std::int64_t num_inserts = 0;
  std::int64_t num_removes = 0;
  std::int64_t num_matches = 0;
  double cache_hit_rate = 0;
  std::int64_t max_fanout = 0;
  double avg_fanout = 0;

  base::Json to_json() const;
  static base::Result<Subsz> from_json(const base::Json& json);
};

// Response of /healthz. `status` is "ok" if the server is healthy; otherwise `error` is set.
struct Healthz {
  std::string status = {};
  std::optional<int> status_code = {};  // only with details=1
  std::string error = {};
  std::optional<base::Json> errors = {};  // only with details=1: [{"type","error",...}]

  bool ok() const { return status == "ok"; }

  base::Json to_json() const;
  static base::Result<Healthz> from_json(const base::Json& json);
};

}  // namespace nats
