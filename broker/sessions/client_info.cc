// SPDX-License-Identifier: Apache-2.0
#include "broker/sessions/client_info.h"

namespace broker {

namespace {

void set_unless_empty(base::Json& json, std::string_view name, const std::string& value) {
  if (!value.empty()) json.set(name, value);
}

}  // namespace

std::string_view client_type(const SessionState& state) {
  return state.connection_type == ConnectionType::websocket ? "websocket" : "nats";
}

base::Json client_info(const SessionState& state,
                       RequestorDetail disclosure,
                       const ServerNames& names) {
  const bool everything = disclosure == RequestorDetail::everything;
  base::Json info = base::Json::object();
  if (everything) {
    info.set("start", base::format_time(state.start));
    info.set("host", state.remote.ip);
    info.set("id", state.id);
  }
  set_unless_empty(info, "acc", state.account);
  if (everything) {
    set_unless_empty(info, "user", state.user);
    set_unless_empty(info, "name", state.name);
    set_unless_empty(info, "lang", state.lang);
    set_unless_empty(info, "ver", state.version);
  }
  if (state.rtt.count() > 0) info.set("rtt", state.rtt.count());
  if (disclosure != RequestorDetail::account) {
    set_unless_empty(info, "server", names.server);
    set_unless_empty(info, "cluster", names.cluster);
  }
  if (!everything) return info;

  if (state.stop) info.set("stop", base::format_time(*state.stop));
  set_unless_empty(info, "jwt", state.jwt);
  set_unless_empty(info, "issuer_key", state.issuer_key);
  set_unless_empty(info, "name_tag", state.name_tag);
  if (!state.tags.empty()) info.set("tags", state.tags);
  const bool leaf = state.connection_type == ConnectionType::leafnode;
  info.set("kind", leaf ? "Leafnode" : "Client");
  if (!leaf) info.set("client_type", client_type(state));
  return info;
}

}  // namespace broker
