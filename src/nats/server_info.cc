// SPDX-License-Identifier: Apache-2.0
#include "nats/server_info.h"

#include "base/base64.h"
#include "nats/json_fields.h"
#include "nats/json_reader.h"
#include "nats/permission_fields.h"

namespace nats {

using base::Json;

Json to_json(const SubjectPermissions& permissions) {
  return write_all(permissions);
}

// `payload` is gateway_cmd_payload in base64.
template <class Fields, Is<ServerInfo> T>
void describe_fields(Fields& fields, T& info, std::string& payload) {
  fields.always("server_id", info.server_id);
  fields.always("server_name", info.server_name);
  fields.always("version", info.version);
  fields.always("proto", info.proto);
  fields.omit_empty("git_commit", info.git_commit);
  fields.always("go", info.go);
  fields.always("host", info.host);
  fields.always("port", info.port);
  fields.always("headers", info.headers);
  fields.omit_empty("auth_required", info.auth_required);
  fields.omit_empty("tls_required", info.tls_required);
  fields.omit_empty("tls_verify", info.tls_verify);
  fields.omit_empty("tls_available", info.tls_available);
  fields.always("max_payload", info.max_payload);
  fields.omit_empty("jetstream", info.jetstream);
  fields.omit_empty("ip", info.ip);
  fields.omit_empty("client_id", info.client_id);
  fields.omit_empty("client_ip", info.client_ip);
  fields.omit_empty("nonce", info.nonce);
  fields.omit_empty("cluster", info.cluster);
  fields.omit_empty("cluster_dynamic", info.cluster_dynamic);
  fields.omit_empty("domain", info.domain);
  fields.omit_empty("connect_urls", info.connect_urls);
  fields.omit_empty("ws_connect_urls", info.ws_connect_urls);
  fields.omit_empty("ldm", info.lame_duck);
  fields.omit_empty("compression", info.compression);
  fields.omit_empty("connect_info", info.connect_info);
  fields.omit_empty("remote_account", info.remote_account);
  fields.omit_empty("acc_is_sys", info.is_system_account);
  fields.omit_empty("import", info.import_permissions);
  fields.omit_empty("export", info.export_permissions);
  fields.omit_empty("lnoc", info.lnoc);
  fields.omit_empty("lnocu", info.lnocu);
  fields.omit_empty("info_on_connect", info.info_on_connect);
  fields.omit_empty("gateway", info.gateway);
  fields.omit_empty("gateway_urls", info.gateway_urls);
  fields.omit_empty("gateway_url", info.gateway_url);
  fields.omit_empty("gateway_cmd", info.gateway_cmd);
  fields.omit_empty("gateway_cmd_payload", payload);
  fields.omit_empty("gateway_nrp", info.gateway_nrp);
  fields.omit_empty("gateway_iom", info.gateway_iom);
  fields.omit_empty("leafnode_urls", info.leafnode_urls);
  fields.always("route_pool_size", info.route_pool_size);
  fields.omit_empty("route_pool_idx", info.route_pool_idx);
  fields.omit_empty("route_account", info.route_account);
  fields.omit_empty("route_acc_add_reqid", info.route_account_request);
  fields.omit_empty("gossip_mode", info.gossip_mode);
  fields.omit_empty("xkey", info.xkey);
}

Json to_json(const ServerInfo& info) {
  std::string payload = base::to_base64(info.gateway_cmd_payload);
  FieldWriter fields;
  describe_fields(fields, info, payload);
  return fields.take();
}

base::Result<ServerInfo> read_server_info(std::string_view text) {
  const Json json = TRY(Json::parse(text));
  ServerInfo info;
  std::string payload;
  JsonReader in(json);
  StrictFieldReader fields(in);
  describe_fields(fields, info, payload);
  TRY(in.done());
  info.gateway_cmd_payload = TRY(base::from_base64(payload));
  return info;
}

template <class Fields, Is<ClientConnect> T>
void describe_fields(Fields& fields, T& connect) {
  fields.always("echo", connect.echo);
  fields.always("verbose", connect.verbose);
  fields.always("pedantic", connect.pedantic);
  fields.omit_empty("user", connect.user);
  fields.omit_empty("pass", connect.pass);
  fields.omit_empty("auth_token", connect.auth_token);
  fields.omit_empty("nkey", connect.nkey);
  fields.omit_empty("sig", connect.sig);
  fields.omit_empty("proxy_sig", connect.proxy_sig);
  fields.omit_empty("jwt", connect.jwt);
  fields.always("tls_required", connect.tls_required);
  fields.omit_empty("name", connect.name);
  fields.omit_empty("lang", connect.lang);
  fields.omit_empty("version", connect.version);
  fields.always("protocol", connect.protocol);
  fields.omit_empty("account", connect.account);
  fields.omit_empty("new_account", connect.new_account);
  fields.always("headers", connect.headers);
  fields.always("no_responders", connect.no_responders);
}

Json to_json(const ClientConnect& connect) {
  return write_all(connect);
}

base::Result<ClientConnect> read_client_connect(std::string_view text, ClientConnect before) {
  const Json json = TRY(Json::parse(text));
  ClientConnect connect = std::move(before);
  JsonReader in(json);
  StrictFieldReader fields(in);
  describe_fields(fields, connect);
  in.get("gateway", connect.gateway)
      .get("remote_account", connect.remote_account);  // never written
  TRY(in.done());
  return connect;
}

template <class Fields, Is<RouteConnect> T>
void describe_fields(Fields& fields, T& connect) {
  fields.always("echo", connect.echo);
  fields.always("verbose", connect.verbose);
  fields.always("pedantic", connect.pedantic);
  fields.omit_empty("user", connect.user);
  fields.omit_empty("pass", connect.pass);
  fields.always("tls_required", connect.tls_required);
  fields.always("headers", connect.headers);
  fields.always("name", connect.name);
  fields.omit_empty("cluster", connect.cluster);
  fields.omit_empty("cluster_dynamic", connect.cluster_dynamic);
  fields.omit_empty("lnoc", connect.lnoc);
  fields.omit_empty("lnocu", connect.lnocu);
  fields.omit_empty("gateway", connect.gateway);
}

Json to_json(const RouteConnect& connect) {
  return write_all(connect);
}

base::Result<RouteConnect> read_route_connect(std::string_view text) {
  const Json json = TRY(Json::parse(text));
  RouteConnect connect;
  JsonReader in(json);
  StrictFieldReader fields(in);
  describe_fields(fields, connect);
  in.get("lang", connect.lang);  // never written
  TRY(in.done());
  return connect;
}

}  // namespace nats
