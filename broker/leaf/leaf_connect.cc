// SPDX-License-Identifier: Apache-2.0
#include "broker/leaf/leaf_connect.h"

#include "nats/json_fields.h"
#include "nats/json_reader.h"

namespace broker {

template <class Fields, nats::Is<LeafConnect> T>
void describe_fields(Fields& fields, T& connect) {
  fields.omit_empty("version", connect.version);
  fields.omit_empty("nkey", connect.nkey);
  fields.omit_empty("jwt", connect.jwt);
  fields.omit_empty("sig", connect.signature);
  fields.omit_empty("proxy_sig", connect.proxy_signature);
  fields.omit_empty("user", connect.user);
  fields.omit_empty("pass", connect.password);
  fields.omit_empty("auth_token", connect.token);
  fields.omit_empty("tls_required", connect.tls_required);
  fields.omit_empty("server_id", connect.server_id);
  fields.omit_empty("domain", connect.domain);
  fields.omit_empty("name", connect.name);
  fields.omit_empty("is_hub", connect.is_hub);
  fields.omit_empty("cluster", connect.cluster);
  fields.omit_empty("headers", connect.headers);
  fields.omit_empty("jetstream", connect.jetstream);
  fields.omit_empty("deny_pub", connect.deny_publish);
  fields.omit_empty("isolate", connect.isolate);
  fields.omit_empty("compress_mode", connect.compression);
  fields.omit_empty("remote_account", connect.remote_account);
  fields.omit_empty("protocol", connect.protocol);
}

base::Json to_json(const LeafConnect& connect) {
  return nats::write_all(connect);
}

base::Result<LeafConnect> read_leaf_connect(std::string_view text) {
  const base::Json json = TRY(base::Json::parse(text));
  LeafConnect connect;
  nats::JsonReader in(json);
  nats::StrictFieldReader fields(in);
  describe_fields(fields, connect);
  in.get("lang", connect.lang).get("gateway", connect.gateway);  // never written
  TRY(in.done());
  return connect;
}

}  // namespace broker
