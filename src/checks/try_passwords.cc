// SPDX-License-Identifier: Apache-2.0
#include "checks/try_passwords.h"

#include "base/workers.h"
#include "cluster/client_library.h"
#include "net/nats_connection.h"
#include "net/nats_connection_error.h"
#include "plan/tls_settings.h"

namespace checks {

base::Result<void> try_login(const plan::Plan& plan,
                             const plan::Node& node,
                             plan::Auth auth,
                             std::string password) {
  TRY(net::NatsConnection::open({.servers = {net::client_url(node)},
                                 .name = cluster::kRequestClientName,
                                 .auth = plan::with_tls_of(std::move(auth), plan),
                                 .generated = {.password = std::move(password)},
                                 .reconnect = net::ConnectSettings::Reconnect::none,
                                 .events = {}}));
  return {};
}

std::vector<std::string> find_rejected_users(const plan::Plan& plan,
                                             const plan::Node& node,
                                             const config::ServerConfig& config,
                                             const std::vector<std::string>& users) {
  constexpr std::size_t kMaxConcurrentLogins = 8;
  const auto passwords = config.client_auth().value_or(config::AuthSettings()).passwords;
  const auto logins = base::map_concurrently(users, kMaxConcurrentLogins, [&](const auto& user) {
    return try_login(plan,
                     node,
                     {.user = user, .cert = plan.auth.cert, .key = plan.auth.key},
                     passwords.at(user));
  });
  std::vector<std::string> rejected;
  for (std::size_t i = 0; i < users.size(); ++i) {
    if (!logins[i] && net::is_login_rejected(logins[i].error())) rejected.push_back(users[i]);
  }
  return rejected;
}

}  // namespace checks
