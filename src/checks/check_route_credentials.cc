// SPDX-License-Identifier: Apache-2.0
#include "checks/config_checks.h"
#include "checks/running_node.h"
#include "net/dialer.h"
#include "net/port_check.h"
#include "platform/platform.h"
#include "playbook/reload.h"

#include <algorithm>

#include <fmt/core.h>

// A server accepts only one set of route credentials, so servers with the old and new passwords
// cannot connect to each other. Source: nats-server issue 3490.
namespace checks {

namespace {

const findings::Kind kRouteAuthRejected(
    {.id = "route-auth-rejected",
     .severity = findings::Severity::error,
     .why = "The server would be unable to rejoin the cluster after restarting.",
     .explanation = "If a config may have been edited, natsctl tries its route password against a "
                    "peer, using the server's certificate for TLS routes. The attempt appears in "
                    "the peer's log.\n\nA route password cannot be changed one server at a time. "
                    "`natsctl reload` applies it to all servers at once, which works only if "
                    "nothing else in the change requires a restart."});

const findings::Kind kRouteCredentialsDiffer(
    {.id = "route-credentials-differ",
     .severity = findings::Severity::risk,
     .why = "Servers would reject each other after the reload.",
     .explanation =
         "The route password appears in cluster.authorization and in each cluster.routes URL. "
         "Change it in all of these places on every server in the cluster."});

bool are_same_credentials(const std::vector<nats::Url>& some,
                          const std::vector<nats::Url>& others) {
  return std::ranges::equal(some, others, [](const nats::Url& one, const nats::Url& other) {
    return one.user == other.user && one.password == other.password;
  });
}

// Returns the route certificate and key as PEM. Empty without TLS; nullopt if they are unreadable.
std::optional<std::string> route_identity(platform::Executor& executor,
                                          const config::ServerConfig& config) {
  const auto tls = config.tls(config::Listener::cluster);
  if (!tls) return "";
  if (tls->certificates.empty() || tls->key_file.empty()) return std::nullopt;
  const auto certificate = config::read_next_file(executor, config, tls->certificates.front());
  const auto key = config::read_next_file(executor, config, tls->key_file);
  return certificate && key ? std::optional(*certificate + "\n" + *key) : std::nullopt;
}

// Tests route credentials against a peer. Connects locally or through a tunnel, so that other hosts
// cannot read the password.
std::optional<bool> is_accepted_by(const plan::Node& peer,
                                   const nats::Url& credentials,
                                   const std::string& identity) {
  constexpr auto kTimeout = std::chrono::seconds(2);
  const auto address = net::with_host_zone(peer.route, peer.executor);
  const auto traits = platform::traits_of(peer.executor);
  const bool is_here = !traits.is_behind_ssh && !traits.has_ephemeral_address;
  const auto socket = is_here ? net::dial(address, kTimeout) : net::dial_through_tunnel(address);
  return socket ? net::accepts_route_credentials(*socket, credentials, identity, kTimeout)
                : std::nullopt;
}

findings::Findings check_rolling_route_password(const RunningNode& running) {
  const bool may_have_credentials =
      !running.config.route_credentials().empty() || !running.config.new_files().empty();
  if (!may_have_credentials || !running.pending_edit() ||
      changes_route_credentials(running.input.plan,
                                {running.node, running.varz, running.executor, &running.host},
                                running.config) != true)
    return {};
  return {kRouteAuthRejected.at(
      running.node.name,
      "The route password in the config does not match the one the other servers use.",
      "Restore the old password, then change it separately with `natsctl reload`.")};
}

findings::Findings compare_route_credentials(const Input& input) {
  findings::Findings found;
  std::map<std::string, std::vector<nats::Url>> first_credentials;  // by cluster
  for (const auto* node : input.nodes) {
    const auto& config = input.configs.at(node->name);
    if (!config) continue;
    const auto credentials = config->route_credentials();
    const auto& first =
        first_credentials.try_emplace(input.plan.cluster_of(*node), credentials).first->second;
    if (credentials.size() > 1 || !are_same_credentials(first, credentials)) {
      found.push_back(kRouteCredentialsDiffer.at(
          node->name,
          credentials.size() > 1
              ? "The config contains more than one route password."
              : "The route password differs from the one in the first server's config.",
          "Use the same password in cluster.authorization and in all route URLs."));
    }
  }
  return found;
}

}  // namespace

std::optional<bool> changes_route_credentials(const plan::Plan& plan,
                                              const config::ServerOnHost& server,
                                              const config::ServerConfig& config) {
  const auto& node = server.node;
  const auto peers = plan.nodes_of_cluster(plan.cluster_of(node));
  const auto peer = std::ranges::find_if(
      peers, [&](const auto* other) { return other->name != node.name && other->route; });
  if (peer == peers.end()) return false;

  const auto credentials = config.route_credentials();
  std::optional<bool> differs_from_files;
  const auto* current = config.replaced();
  if (current)
    differs_from_files = !current->route_credentials().empty() &&
                         !are_same_credentials(current->route_credentials(), credentials);
  if (differs_from_files == true || credentials.empty()) return differs_from_files.value_or(false);

  // The peer logs each test as an error, so rely on the config files if the server has loaded them.
  if (current && !config::find_pending_edit(server, *current)) return false;
  // Testing a TLS route needs the private key, which `reload --edit` promises not to read.
  if (current && config.tls(config::Listener::cluster)) return std::nullopt;
  const auto identity = route_identity(server.executor, config);
  const auto is_accepted =
      identity ? is_accepted_by(**peer, credentials.front(), *identity) : std::nullopt;
  return is_accepted ? std::optional(!*is_accepted) : differs_from_files;
}

findings::Findings check_route_credentials(const Input& input) {
  return playbook::reloads_together(input.steps)
             ? compare_route_credentials(input)
             : check_running_nodes(input, check_rolling_route_password);
}

}  // namespace checks
