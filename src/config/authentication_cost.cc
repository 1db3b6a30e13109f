// SPDX-License-Identifier: Apache-2.0
#include "config/authentication_cost.h"

#include "config/read_config.h"

namespace config {

bool has_costly_authentication(const ServerConfig& config) {
  // In operator mode, an account JWT can define an auth callout.
  const auto auth = config.client_auth();
  return !auth || auth->has_bcrypt_hash || config.tls(Listener::clients) ||
         config.tls(Listener::websocket) || config.tls(Listener::mqtt);
}

bool has_costly_authentication(const plan::Plan& plan) {
  const auto config = read_server_config(plan.nodes.front());
  return !config || has_costly_authentication(*config);
}

}  // namespace config
