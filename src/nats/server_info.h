// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "base/result.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

// Handshake messages: the INFO sent by a server, and the CONNECT sent by a client or a dialing
// server. to_json() writes the fields in nats-server's order and omits the same empty fields. The
// parsers ignore unknown fields.
//
// As in Go, a field of the wrong type is an error, null keeps the default, and names match
// case-insensitively.
// Source: nats-server server/server.go (Info), server/client.go (ClientOpts), server/route.go
// (connectInfo).
namespace nats {

// The subjects that a server may import or export over its routes.
struct SubjectPermissions {
  std::vector<std::string> allow = {};
  std::vector<std::string> deny = {};

  bool operator==(const SubjectPermissions&) const = default;
};

base::Json to_json(const SubjectPermissions& permissions);

struct ServerInfo {
  std::string server_id = {};
  std::string server_name = {};
  std::string version = {};
  int proto = 0;  // 1 for clients, 2 for routes
  std::string git_commit = {};
  std::string go = {};
  std::string host = {};  // bind or advertised host for clients, cluster host for routes
  int port = 0;
  bool headers = false;
  bool auth_required = false;
  bool tls_required = false;
  bool tls_verify = false;
  bool tls_available = false;
  std::int64_t max_payload = 0;
  bool jetstream = false;
  // Sent only on routes: the server's route URL, "nats-route://host:port/". This is either the
  // advertised address or the address seen by the peer that forwards this INFO.
  std::string ip = {};
  std::uint64_t client_id = 0;
  std::string client_ip = {};
  std::string nonce = {};
  std::string cluster = {};
  bool cluster_dynamic = false;
  std::string domain = {};
  std::vector<std::string> connect_urls = {};
  std::vector<std::string> ws_connect_urls = {};
  bool lame_duck = false;  // "ldm"
  std::string compression = {};
  bool connect_info = false;        // set in the response to CONNECT
  std::string remote_account = {};  // the account that the leaf node is bound to
  bool is_system_account = false;   // "acc_is_sys": remote_account is the system account
  std::optional<SubjectPermissions> import_permissions = {};  // "import"
  std::optional<SubjectPermissions> export_permissions = {};  // "export"
  bool lnoc = false;
  bool lnocu = false;
  bool info_on_connect = false;  // the server responds to CONNECT with an INFO
  std::string gateway = {};      // gateways: name of the cluster that this INFO describes
  std::vector<std::string> gateway_urls = {};  // gateways: "host:port" of its servers
  std::string gateway_url = {};                // routes: gateway address of this server
  int gateway_cmd = 0;  // gateways: 1: gossip; 2, 3: start and end of an account's subscriptions
  std::string gateway_cmd_payload = {};  // account for gateway_cmd; base64 on the wire
  bool gateway_nrp = false;              // gateways: mapped replies start with "_GR_."
  bool gateway_iom = false;              // gateways: interest-only mode
  std::vector<std::string> leafnode_urls = {};
  std::optional<int> route_pool_size = {};  // 2.10+; absent: no pool
  int route_pool_idx = 0;
  std::string route_account = {};
  // "route_acc_add_reqid": the ID of a request to move `route_account` from the route pool to a
  // dedicated route.
  std::string route_account_request = {};
  int gossip_mode = 0;
  std::string xkey = {};

  bool operator==(const ServerInfo&) const = default;
};

base::Json to_json(const ServerInfo& info);
base::Result<ServerInfo> read_server_info(std::string_view text);

// A client's CONNECT message. The default values apply to fields that the client omits.
struct ClientConnect {
  bool verbose = true;
  bool pedantic = true;
  bool echo = true;
  bool tls_required = false;
  std::string user = {};
  std::string pass = {};
  std::string auth_token = {};
  std::string nkey = {};
  std::string sig = {};
  std::string proxy_sig = {};  // signature of an intermediate proxy, 2.12+
  std::string jwt = {};
  std::string name = {};
  std::string lang = {};
  std::string version = {};
  int protocol = 0;
  std::string account = {};
  bool new_account = false;
  bool headers = false;
  bool no_responders = false;

  // Clients never send these fields. They reveal a gateway or leaf node that connected to the
  // client port by mistake.
  std::string gateway = {};
  std::string remote_account = {};

  bool operator==(const ClientConnect&) const = default;
};

base::Json to_json(const ClientConnect& connect);

// Parses CONNECT. A repeated CONNECT changes only the fields that it contains; pass the previous
// state as `before`.
base::Result<ClientConnect> read_client_connect(std::string_view text, ClientConnect before = {});

// The CONNECT message that a server sends when it opens a route or gateway connection.
struct RouteConnect {
  bool echo = true;
  bool verbose = false;
  bool pedantic = false;
  std::string user = {};
  std::string pass = {};
  bool tls_required = false;
  bool headers = true;
  std::string name = {};  // ID of the dialing server
  std::string cluster = {};
  bool cluster_dynamic = false;
  bool lnoc = false;
  bool lnocu = false;

  std::string gateway = {};  // cluster of the dialing server; invalid on a cluster port

  // Servers never send this field. It reveals a client that connected to a route or gateway port by
  // mistake.
  std::string lang = {};

  bool operator==(const RouteConnect&) const = default;
};

base::Json to_json(const RouteConnect& connect);
base::Result<RouteConnect> read_route_connect(std::string_view text);

}  // namespace nats
