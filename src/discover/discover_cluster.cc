// SPDX-License-Identifier: Apache-2.0
#include "discover/discover_cluster.h"

#include "base/text.h"
#include "base/wait.h"
#include "discover/url_discovery.h"
#include "net/dialer.h"
#include "net/listeners.h"
#include "net/port_check.h"
#include "plan/nats_context.h"
#include "plan/tls_settings.h"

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
  if (own.cert.empty()) std::tie(auth.cert, auth.key) = std::tie(other.cert, other.key);
  return plan::with_tls_of(std::move(auth), other);
}

// Returns whether a URL or a context asks for TLS on the client ports.
bool asks_for_tls(const Request& request) {
  return std::ranges::any_of(request.urls, plan::is_tls_url) ||
         plan::with_tls_of(plan::with_tls_of({}, request.auth), request.system_auth).tls_required;
}

// Credentials are not sent to a monitoring port, but whoever names it with https:// does not expect
// them to travel in clear text.
bool has_credentials_for_https(const Request& request) {
  const auto has_credentials = [](const plan::Auth& auth) {
    return !auth.context.empty() || plan::has_credentials(auth);
  };
  return (has_credentials(request.auth) || has_credentials(request.system_auth)) &&
         std::ranges::any_of(request.urls, [](auto& url) { return url.starts_with("https://"); });
}

// Monitoring can describe a cluster that natsctl must not connect to. If only some servers lack TLS,
// returns a note for each, so that their status can still be shown.
base::Result<std::vector<std::string>> check_offered_tls(
    const std::vector<DiscoveredServer>& servers) {
  std::vector<std::string> problems;
  std::size_t running = 0;
  for (const auto& server : servers) {
    if (server.installation.is_down || is_temp_node(server)) continue;
    ++running;
    const auto address = client_address(server);
    if (!server.varz.tls_required &&
        net::offers_no_tls(net::with_host_zone(address, server.installation.executor)))
      problems.push_back(address.text() + ": " + net::kTlsNotEnabled);
  }
  if (problems.empty() || problems.size() < running) return problems;
  return base::Error(base::ErrorCode::refused, problems.front());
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
  // The plan has addresses instead of URLs, so its credentials keep what the URLs ask for.
  const bool is_tls_required = asks_for_tls(request);
  auto auth = request.auth;
  auth.tls_required = is_tls_required || has_credentials_for_https(request);
  auto system = auth;
  if (has_system_credentials) system = TRY(with_tls_from(request.system_auth, auth));
  auto named = request.urls;
  named.insert(named.end(), in_context.begin(), in_context.end());
  const auto access = make_access(system, named);
  const auto& urls =
      request.urls.empty() && platform::is_empty(request.search) ? in_context : request.urls;
  const auto found =
      TRY(find_running_servers(urls, request.search, access, request.purpose, request.gone));
  std::vector<std::string> without_tls;
  if (is_tls_required) without_tls = TRY(check_offered_tls(found.servers));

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
  result.plan.auth = auth;
  // A system account user cannot stand in for a regular client.
  if (uses_system_account && !has_system_credentials)
    result.plan.auth = {.tls_required = auth.tls_required};

  result.down.insert(result.down.end(), found.absent.begin(), found.absent.end());
  result.missing = found.missing;
  std::erase_if(result.gaps, [&](const std::string& gap) {  // `status` has a row for each of these
    return request.purpose == Purpose::status && !found.missing.empty() &&
           gap.contains("this cluster member was not found");
  });
  result.notes.insert(result.notes.end(), found.notes.begin(), found.notes.end());
  if (request.purpose != Purpose::change)  // otherwise the preflight checks report them
    result.notes.insert(result.notes.end(), without_tls.begin(), without_tls.end());
  if (!result.gaps.empty())
    result.notes.insert(result.notes.end(), found.obstacles.begin(), found.obstacles.end());
  result.notes.insert(result.notes.end(), result.gaps.begin(), result.gaps.end());
  return result;
}

}  // namespace discover
