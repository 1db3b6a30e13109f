// SPDX-License-Identifier: Apache-2.0
#include "discover/discover_cluster.h"

#include "base/text.h"
#include "base/wait.h"
#include "discover/url_discovery.h"
#include "net/listeners.h"
#include "plan/nats_context.h"

#include <algorithm>
#include <tuple>

namespace discover {

namespace {

bool is_free_port(int port) {
  const auto listeners = net::all_listeners();
  return std::none_of(listeners.begin(), listeners.end(), [&](const net::Listener& used) {
    return used.port == port;
  });
}

// The TLS settings are given once, as options or in a context, and apply to both sets of credentials.
base::Result<plan::Auth> with_tls_from(plan::Auth auth, const plan::Auth& fallback) {
  const auto own = TRY(plan::with_context(auth));
  const auto other = TRY(plan::with_context(fallback));
  if (own.ca.empty()) auth.ca = other.ca;
  if (own.tls_name.empty()) auth.tls_name = other.tls_name;
  if (own.cert.empty()) std::tie(auth.cert, auth.key) = std::tie(other.cert, other.key);
  return auth;
}

// Returns the URLs of the first nats CLI context that has any.
base::Result<std::vector<std::string>> urls_of_context(const Request& request) {
  std::vector<std::string> urls;
  for (const auto& context : {request.auth.context, request.system_auth.context}) {
    if (!urls.empty() || context.empty()) continue;
    const auto found = plan::read_nats_context(context);
    if (!found) return base::Error(base::ErrorCode::invalid, found.error().what);
    for (const auto& url : found->urls)
      urls.push_back(!url.contains("://") ? "nats://" + url : url);
  }
  return urls;
}

Access make_access(const plan::Auth& auth, const std::vector<std::string>& urls) {
  Access access{.auth = auth};
  for (const auto& url : urls) {
    if (const auto address = address_in(url))
      access.urls.push_back({*address, is_client_url(url) || url.starts_with("https://")});
  }
  return access;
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
  // If there is only one set of credentials, it is used for everything.
  const bool has_system_credentials = !request.system_auth.empty();
  // A context names the servers, even if the search says where they run.
  const auto in_context = TRY(urls_of_context(request));
  auto system = request.auth;
  if (has_system_credentials) system = TRY(with_tls_from(request.system_auth, request.auth));
  auto named = request.urls;
  named.insert(named.end(), in_context.begin(), in_context.end());
  const auto access = make_access(system, named);
  const auto& urls =
      request.urls.empty() && platform::is_empty(request.search) ? in_context : request.urls;
  const auto found = TRY(find_running_servers(urls, request.search, access, request.purpose));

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
  result.missing = found.missing;
  result.notes.insert(result.notes.end(), found.notes.begin(), found.notes.end());
  if (!result.gaps.empty())
    result.notes.insert(result.notes.end(), found.obstacles.begin(), found.obstacles.end());
  result.notes.insert(result.notes.end(), result.gaps.begin(), result.gaps.end());
  return result;
}

}  // namespace discover
