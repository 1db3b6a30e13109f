// SPDX-License-Identifier: Apache-2.0
#include "discover/discover_cluster.h"

#include "discover/server_discovery.h"
#include "net/listeners.h"

#include <algorithm>
#include <cerrno>
#include <system_error>
#include <tuple>

#include <fmt/core.h>
#include <unistd.h>

namespace discover {

namespace {

bool is_free_port(int port) {
  const auto listeners = net::all_listeners();
  return std::none_of(listeners.begin(), listeners.end(), [&](const net::Listener& used) {
    return used.port == port;
  });
}

// Makes paths absolute: on the command line they are relative to the working directory, in a plan
// to the plan's directory.
plan::Auth with_absolute_paths(plan::Auth auth) {
  for (auto* file : {&auth.creds,
                     &auth.ca,
                     &auth.cert,
                     &auth.key,
                     &auth.password.file,
                     &auth.token.file,
                     &auth.nkey.file}) {
    if (!file->empty()) *file = fs::absolute(*file);
  }
  return auth;
}

// The TLS options are given once and apply to both logins.
plan::Auth with_tls_from(plan::Auth auth, const plan::Auth& other) {
  if (auth.ca.empty()) auth.ca = other.ca;
  if (auth.cert.empty()) std::tie(auth.cert, auth.key) = std::tie(other.cert, other.key);
  return auth;
}

}  // namespace

base::Result<DiscoveredPlan> discover_cluster(const Request& request) {
  if (!request.binary.empty() && ::access(request.binary.c_str(), R_OK | X_OK) != 0) {
    return base::Error(
        base::ErrorCode::invalid,
        fmt::format("--binary {}: {}; specify the nats-server binary of the target release, "
                    "readable and executable by this user",
                    request.binary.string(),
                    std::generic_category().message(errno)));
  }
  // With only a system account login, that login is used for everything.
  const bool has_two_logins = !request.system_auth.empty();
  const auto system =
      has_two_logins ? with_tls_from(request.system_auth, request.auth) : request.auth;
  const auto found = TRY(find_running_servers(request.urls, request.search, system));
  auto result = discover(found.servers,
                         {.file = request.file,
                          .version = request.version,
                          .binary = request.binary,
                          .image = request.image,
                          .is_free = is_free_port});
  const bool uses_system_account =
      std::ranges::any_of(request.urls, is_client_url) ||
      std::ranges::any_of(found.servers, [](const auto& server) { return !server.monitor; });
  if ((uses_system_account || has_two_logins) && !system.empty())
    result.plan.system_auth = with_absolute_paths(system);
  if (!uses_system_account || has_two_logins) result.plan.auth = with_absolute_paths(request.auth);
  result.notes.insert(result.notes.begin(), found.notes.begin(), found.notes.end());
  return result;
}

}  // namespace discover
