// SPDX-License-Identifier: Apache-2.0
#include "checks/running_node.h"

#include "base/workers.h"
#include "checks/for_each_host.h"
#include "cluster/client_library.h"
#include "net/nats_connection.h"
#include "plan/tls_settings.h"

namespace checks {

base::Result<void> RunningNode::try_login(plan::Auth auth, std::string password) const {
  TRY(net::NatsConnection::open({.servers = {net::client_url(node)},
                                 .name = cluster::kRequestClientName,
                                 .auth = plan::with_tls_of(std::move(auth), input.plan),
                                 .generated = {.password = std::move(password)},
                                 .reconnect = net::ConnectSettings::Reconnect::none,
                                 .events = {}}));
  return {};
}

std::vector<base::Result<void>> RunningNode::try_passwords(
    const std::vector<std::string>& users) const {
  constexpr std::size_t kMaxConcurrentLogins = 8;
  const auto passwords = config.client_auth().value_or(config::AuthSettings()).passwords;
  const auto& own = input.plan.auth;
  return base::map_concurrently(users, kMaxConcurrentLogins, [&](const auto& user) {
    return try_login({.user = user, .cert = own.cert, .key = own.key}, passwords.at(user));
  });
}

findings::Findings check_running_nodes(
    const Input& input, const std::function<findings::Findings(const RunningNode&)>& check) {
  return for_each_host(input, [&](const plan::Node& node, const platform::Facts& host) {
    const auto* sample = input.now.find(node.name);
    const auto& config = input.configs.at(node.name);
    if (!sample || !sample->varz || !config) return findings::Findings();
    return check(
        {input, node, *sample, *sample->varz, *config, host, *input.executors.at(node.name)});
  });
}

}  // namespace checks
