// SPDX-License-Identifier: Apache-2.0
#include "discover/discover_cluster.h"

#include "base/text.h"
#include "base/wait.h"
#include "net/listeners.h"
#include "plan/nats_context.h"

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

// The TLS options are given once and apply to both sets of credentials.
plan::Auth with_tls_from(plan::Auth auth, const plan::Auth& other) {
  if (auth.ca.empty()) auth.ca = other.ca;
  if (auth.tls_name.empty()) auth.tls_name = other.tls_name;
  if (auth.cert.empty()) std::tie(auth.cert, auth.key) = std::tie(other.cert, other.key);
  return auth;
}

base::Result<std::vector<std::string>> resolve_urls(const Request& request) {
  auto urls = request.urls;
  for (const auto& context : {request.auth.context, request.system_auth.context}) {
    if (!urls.empty() || !platform::is_empty(request.search) || context.empty()) continue;
    const auto found = plan::read_nats_context(context);
    if (!found) return base::Error(base::ErrorCode::invalid, found.error().what);
    for (const auto& url : found->urls)
      urls.push_back(url.find("://") == std::string::npos ? "nats://" + url : url);
  }
  return urls;
}

// Without a target, use the version that the servers would run after their next restart.
base::Result<void> choose_pending_release(DiscoveryOptions& options,
                                          const std::vector<DiscoveredServer>& servers) {
  const auto pending = std::ranges::find_if(
      servers, [](const auto& server) { return !server.installation.pending_image.empty(); });
  if (!options.version.empty() || !options.image.empty() || pending == servers.end()) return {};
  const base::ProgressScope silence([](const std::string&) {});
  options.image = pending->installation.pending_image;
  const auto running = std::ranges::find_if(servers, [&](const auto& server) {
    return !server.installation.is_down && server.installation.image == options.image;
  });
  options.version = running == servers.end() ? TRY(pending->installation.find_pending_version())
                                             : running->varz.version;
  return {};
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

  // If there is only one set of credentials, it is used for everything.
  const bool has_system_credentials = !request.system_auth.empty();
  const auto system =
      has_system_credentials ? with_tls_from(request.system_auth, request.auth) : request.auth;
  const auto urls = TRY(resolve_urls(request));
  const auto found = TRY(find_running_servers(urls, request.search, system, request.purpose));

  DiscoveryOptions options{.file = request.file,
                           .version = request.version,
                           .binary = request.binary,
                           .image = request.image,
                           .is_free = is_free_port,
                           .leaving = request.leaving,
                           .needs_processes = request.purpose != Purpose::status};
  TRY(choose_pending_release(options, found.servers));
  auto result = discover(found.servers, options);
  if (request.purpose == Purpose::change && !result.gaps.empty()) {
    auto problems = found.obstacles;
    problems.insert(problems.end(), result.gaps.begin(), result.gaps.end());
    return base::Error(base::ErrorCode::not_found, base::join(problems, "\n"));
  }

  const bool uses_system_account = found.has_system_account;
  if ((uses_system_account || has_system_credentials) && !system.empty())
    result.plan.system_auth = system;
  result.plan.auth = request.auth;
  // A system account user cannot stand in for a regular client.
  if (uses_system_account && !has_system_credentials) result.plan.auth = {};

  result.down.insert(result.down.end(), found.absent.begin(), found.absent.end());
  result.notes.insert(result.notes.end(), found.notes.begin(), found.notes.end());
  if (!result.gaps.empty())
    result.notes.insert(result.notes.end(), found.obstacles.begin(), found.obstacles.end());
  result.notes.insert(result.notes.end(), result.gaps.begin(), result.gaps.end());
  return result;
}

}  // namespace discover
