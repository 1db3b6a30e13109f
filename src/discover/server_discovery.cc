// SPDX-License-Identifier: Apache-2.0
#include "discover/server_discovery.h"

#include "base/first_few.h"
#include "base/text.h"
#include "base/wait.h"
#include "base/workers.h"
#include "cluster/offline_peers.h"
#include "config/server_args.h"
#include "discover/down_members.h"
#include "discover/membership.h"
#include "discover/missing_peers.h"
#include "discover/reported_servers.h"
#include "discover/server_lookup.h"
#include "discover/ssh_names.h"
#include "discover/url_discovery.h"
#include "net/dialer.h"
#include "net/listeners.h"
#include "net/nats_connection.h"
#include "net/ssh_timeouts.h"
#include "platform/platform.h"
#include "platform/server_binary.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <tuple>
#include <utility>

#include <fmt/format.h>

namespace discover {

namespace {

// sshd on a jump host starts dropping connections at ten concurrent unauthenticated ones. Source:
// sshd_config(5), MaxStartups.
constexpr std::size_t kMaxThreads = 8;

// Typical time for a process to restart, and for a container or Pod to be replaced.
constexpr base::nanoseconds kShortRestartTimeout = std::chrono::seconds(3);
constexpr base::nanoseconds kRestartTimeout = std::chrono::seconds(15);

auto concurrently(const auto& items, const auto& work) {
  return base::map_concurrently(items, kMaxThreads, work);
}

using base::Error;
using base::ErrorCode;
using base::Result;

// Collects errors, so that the operator sees all of them at once.
class Errors {
 public:
  // Records the error, if any. Returns true on success.
  template <class T>
  bool keep(const Result<T>& result) {
    if (result) return true;
    if (!first_) first_ = result.error();
    if (!std::ranges::contains(lines_, result.error().what)) lines_.push_back(result.error().what);
    return false;
  }

  Result<void> result() const {
    if (!first_) return {};
    return Error(first_->code, base::join(lines_, "\n"));
  }

 private:
  std::optional<Error> first_;
  std::vector<std::string> lines_;
};

using Candidates = std::vector<platform::Candidate>;

// Candidates with the same problem share a line.
std::vector<std::string> describe_problems(const Candidates& candidates) {
  constexpr std::size_t kMaxNames = 5;
  std::map<std::string, std::vector<std::string>> names_by_problem;
  for (const auto& candidate : candidates)
    names_by_problem[candidate.problem].push_back(candidate.name);
  std::vector<std::string> lines;
  for (const auto& [problem, names] : names_by_problem)
    lines.push_back(fmt::format("{}: {}", base::first_few(names, kMaxNames), problem));
  return lines;
}

// Describes why no cluster member is known at an address.
MissingServer missing_at(const plan::Address& address) {
  const auto socket = net::dial(address, std::chrono::seconds(1));
  if (socket)
    return {address.text(), "the port is open, but no such cluster member was found", false, false};
  const bool is_closed = socket.error().code == ErrorCode::refused;
  return {address.text(), is_closed ? "connection refused" : socket.error().what, false, is_closed};
}

// A run may have started its temporary node between the search of that host and the other requests.
bool has_unknown_temp_node(const std::vector<DiscoveredServer>& servers) {
  if (platform::traits_of(servers.front().installation.executor).starts_from_template) return false;
  return std::ranges::any_of(missing_peers(servers),
                             [](const auto& peer) { return is_temp_node(peer); }) ||
         std::ranges::any_of(servers, [](const DiscoveredServer& server) {
           return is_temp_node(server) && !temp_node_of(server.installation);
         });
}

class ClusterSearch {
 public:
  ClusterSearch(const platform::Search& search,
                const Access& access,
                Purpose purpose,
                const std::vector<std::string>& gone)
      : search_(search), access_(access), purpose_(purpose), gone_(gone), ssh_names_(search) {}

  Result<FoundServers> find(const std::vector<std::string>& urls) {
    for (const auto& url : urls) {
      if (const auto address = address_in(url)) named_.push_back(*address);
    }
    TRY(add_named_servers(urls));
    remove_unrelated_servers();

    // A search by StatefulSet or local containers already lists every server.
    if (!urls.empty() || !search_.hosts.empty()) add_reported_servers();
    add_silent_local_members();
    add_members_of_other_users();
    TRY(base::check_canceled());

    remove_unrelated_servers();
    TRY(check_connected(servers()));

    add_unmonitored_members();
    set_peer_addresses(servers());
    TRY(add_down_members());
    report_unidentified();

    found_.has_system_account =
        found_.has_system_account || std::ranges::any_of(servers(), [](const auto& server) {
          return !server.monitor && !server.is_reported_only && !server.installation.is_down &&
                 !is_temp_node(server);
        });
    complete_servers();
    settle_addresses(servers(), access_);
    name_absent_members();
    return std::move(found_);
  }

  // Servers that find() missed but that may appear soon. Unless `is_certain`, they may not exist.
  struct Awaited {
    std::vector<std::string> names;
    bool is_certain = false;
  };

  const Awaited& awaited() const { return awaited_; }

  bool has_unresponsive_host() const {
    return std::ranges::any_of(
        host_errors_, [](const auto& entry) { return net::has_ssh_timed_out(entry.first); });
  }

 private:
  std::vector<DiscoveredServer>& servers() { return found_.servers; }

  std::vector<DiscoveredServer>::iterator first_member() {
    return std::ranges::find_if(servers(), [](const auto& one) { return !is_temp_node(one); });
  }

  DiscoveredServer* find_server_by_id(const std::string& id) {
    const auto at = std::ranges::find_if(
        servers(), [&](const DiscoveredServer& server) { return server.varz.server_id == id; });
    return at == servers().end() ? nullptr : &*at;
  }

  bool is_gone(const std::string& name) const {
    return std::ranges::any_of(gone_,
                               [&](const auto& peer) { return cluster::is_same_peer(peer, name); });
  }

  // Returns whether the servers that are gone account for that many missing ones.
  bool are_gone(std::size_t missing) const { return !gone_.empty() && missing <= gone_.size(); }

  // Merges duplicates, keeping the monitoring data and the process details.
  void add(DiscoveredServer server) {
    if (server.routez)
      std::erase_if(server.routez->peers,
                    [&](const auto& peer) { return is_gone(peer.remote_name.value_or("")); });
    auto* known = find_server_by_id(server.varz.server_id);
    if (known == nullptr) return servers().push_back(std::move(server));
    const auto finds_process = [&] {
      return known->installation.command.empty() && !server.installation.command.empty();
    };
    const bool is_alike = known->is_reported_only == server.is_reported_only;
    if (is_alike ? finds_process() : known->is_reported_only) std::swap(*known, server);
    if (finds_process()) known->installation = server.installation;
  }

  void add(std::vector<DiscoveredServer> more) {
    for (auto& server : more)
      add(std::move(server));
  }

  void ignore(const std::string& name, const char* reason = "no cluster member has a route to it") {
    const auto note = name + " is ignored: " + reason;
    if (!std::ranges::contains(found_.notes, note)) found_.notes.push_back(note);
  }

  void remove_unrelated_servers() {
    const auto all = std::exchange(servers(), {});
    for (const auto& server : all) {
      if (is_unrelated(server, all)) {
        ignore(fmt::format(
            "{}: the server on port {}", server.installation.executor.host, server.varz.port));
      } else {
        servers().push_back(server);
      }
    }
  }

  // An empty host runs the search as given, without selecting an ssh host.
  std::vector<DiscoveredServer> search_hosts(const std::vector<std::string>& hosts,
                                             Errors& errors) {
    const auto search = [&](const std::string& host) {
      auto part = search_;
      if (!host.empty()) part.hosts = {host};
      return platform::find_candidates(part);
    };
    Candidates all;
    std::size_t index = 0;
    for (const auto& more : concurrently(hosts, search)) {
      const auto& host = hosts[index++];
      if (!more) host_errors_.emplace(host, more.error());
      // A named host that does not respond is reported as a missing server.
      if (!more && more.error().code == ErrorCode::timeout &&
          std::ranges::contains(search_.hosts, host)) {
        unanswered_.keep(more);
      } else if (errors.keep(more)) {
        all.insert(all.end(), more->begin(), more->end());
      }
    }

    const auto users = server_users(all, servers(), named_);
    Candidates likely;
    for (const auto& candidate : all) {
      const auto& place = candidate.installation;
      (place.is_service || users.contains(place.user) ? likely : of_other_users_)
          .push_back(candidate);
      users_by_host_[place.executor.host].insert(place.user);
    }
    return identify(likely, users);
  }

  // Returns whether the operator specified this location. A host that was only reported by a server
  // may belong to a different cluster.
  bool is_named(const platform::Installation& place) const {
    return platform::traits_of(place.executor).uses_images ||
           std::ranges::contains(search_.hosts, place.executor.host) ||
           std::ranges::any_of(named_, [&](const plan::Address& address) {
             return ssh_names_.destination(address.host) == place.executor.host;
           });
  }

  std::vector<DiscoveredServer> identify(const Candidates& candidates,
                                         const std::set<std::string>& users) {
    auto answers = concurrently(candidates, [&](const auto& candidate) -> Result<DiscoveredServer> {
      if (!candidate.problem.empty()) return Error(ErrorCode::refused, candidate.problem);
      const auto& place = candidate.installation;
      const bool is_member = users.contains(place.user) && is_named(place);
      return find_server_at(
          candidate.listens, place, access_, is_member ? Trust::member : Trust::unconfirmed);
    });

    std::vector<DiscoveredServer> identified;
    for (std::size_t i = 0; i < candidates.size(); ++i) {
      if (answers[i]) {
        identified.emplace_back(*std::move(answers[i])).installation = candidates[i].installation;
        identified.back().installation.is_down = false;
      } else if (candidates[i].is_server && (candidates[i].installation.is_down ||
                                             answers[i].error().code == ErrorCode::timeout)) {
        down_.push_back(candidates[i]);
      } else if (candidates[i].is_server) {
        unidentified_.emplace_back(candidates[i]).problem = answers[i].error().what;
      } else {
        found_.notes.push_back(candidates[i].name + " skipped: not running a NATS server");
      }
    }
    return identified;
  }

  // Unidentified processes only matter if a member's process is still missing.
  void report_unidentified() {
    for (const auto& line : describe_problems(unidentified_))
      found_.obstacles.push_back(line);
    if (!missing_peers(servers()).empty() || !wanted_members().empty()) return;
    for (const auto& candidate : unidentified_)
      ignore(candidate.name);
  }

  // ---- servers specified by the operator

  void add_searched_servers(Errors& errors) {
    const auto found =
        search_hosts(search_.hosts.empty() ? std::vector<std::string>{""} : search_.hosts, errors);
    std::set<std::string> hosts;
    for (const auto& server : found) {
      if (!is_temp_node(server)) hosts.insert(server.installation.executor.host);
    }
    std::ranges::copy_if(search_.hosts, std::back_inserter(empty_hosts_), [&](const auto& host) {
      return !hosts.contains(host);
    });
    add(found);

    // Every container, Pod or host that the operator specified must run a member.
    auto needed = unidentified_;
    std::erase_if(needed, [&](const platform::Candidate& candidate) {
      const auto& executor = candidate.installation.executor;
      return !platform::traits_of(executor).uses_images && hosts.contains(executor.host);
    });
    for (const auto& candidate : needed)
      unidentified_members_.push_back({candidate.name, "natsctl cannot query it", false, false});
    for (const auto& line : describe_problems(needed))
      errors.keep<void>(Error(ErrorCode::not_found, line));
  }

  Result<void> add_named_servers(const std::vector<std::string>& urls) {
    Errors errors;
    if (!platform::is_empty(search_)) add_searched_servers(errors);
    if (const auto all = errors.result();
        !all && purpose_ == Purpose::status && !servers().empty()) {
      found_.notes.push_back(all.error().what);
      errors = {};
    }

    std::vector<std::string> client_urls;
    std::vector<std::string> monitoring_urls;
    for (const auto& url : urls)
      (is_client_url(url) ? client_urls : monitoring_urls).push_back(url);

    const auto inspect = [&](const auto& url) { return inspect_monitoring_url(url, access_); };
    std::size_t index = 0;
    for (auto& server : concurrently(monitoring_urls, inspect)) {
      const auto address = address_in(monitoring_urls[index++]);
      const auto code = server ? ErrorCode::invalid : server.error().code;
      if (address && (code == ErrorCode::not_found || code == ErrorCode::timeout)) {
        unanswered_.keep(server);
        unconfirmed_urls_.push_back(*address);
      } else if (errors.keep(server)) {
        add(*std::move(server));
      }
    }
    if (!client_urls.empty()) add_by_client_urls(client_urls);

    if (const auto silent = unanswered_.result(); servers().empty() && !silent) {
      errors.keep(silent);
      if (host_errors_.size() < search_.hosts.size()) errors.keep<void>(no_running_server_error());
    }
    if (const auto all = unanswered_.result(); !all) found_.obstacles.push_back(all.error().what);
    TRY(errors.result());
    if (!servers().empty()) return {};
    if (!platform::is_empty(search_)) return no_running_server_error();
    return Error(ErrorCode::invalid,
                 "no server given: specify a URL, hosts (--ssh), containers (--container, "
                 "--compose), a StatefulSet (--statefulset) or a nats CLI context");
  }

  // Even without system account credentials, a client URL identifies a server's host.
  void add_by_client_urls(const std::vector<std::string>& urls) {
    auto answered = inspect_through_system_account(urls, access_);
    if (answered) {
      found_.has_system_account = true;
      add(*answered);
    }
    for (const auto& url : urls) {
      const auto address = address_in(url);
      const auto id = address ? server_id_at(*address) : "";
      if (find_server_by_id(id) != nullptr || (answered && urls.size() == 1)) continue;
      auto server =
          address ? find_behind_client_url(*address, id) : Error(ErrorCode::invalid, "invalid URL");
      if (server) {
        add(*std::move(server));
        continue;
      }
      if (address) unconfirmed_urls_.push_back(*address);
      // Monitoring is not the problem of a server that does not even announce itself.
      if (!id.empty()) unanswered_.keep<void>(std::move(server).error().in(url));
      if (id.empty() || !access_.auth.empty()) unanswered_.keep(answered);
    }
  }

  // `id` is empty if the server has not announced it.
  Result<DiscoveredServer> find_behind_client_url(const plan::Address& address,
                                                  const std::string& id) {
    const auto is_there = [&](const nats::Varz& varz) {
      return id.empty() ? varz.port == address.port : varz.server_id == id;
    };
    if (auto server = find_monitoring(address, {}, access_, is_there)) return *std::move(server);
    if (net::is_own_host(address.host)) {
      auto server =
          find_local_process(address.host, Trust::unconfirmed, [&](const nats::Varz& varz) {
            return is_there(varz) && (!id.empty() || may_be_recovering(varz));
          });
      if (server) return *std::move(server);
      const auto local = platform::inspect_local_server(address);
      const bool has_process = local && !local->command.empty();
      return Error(ErrorCode::io,
                   std::string(kNoMonitoring) + (has_process ? "" : kMayHaveMonitoring));
    }
    Errors errors;
    for (const auto& server : search_hosts({ssh_names_.destination(address.host)}, errors)) {
      if (is_there(server.varz)) return server;
    }
    if (errors.result()) return Error(ErrorCode::io, kNoMonitoring);
    return Error(
        ErrorCode::io,
        "no monitoring port found, and the host is not accessible over ssh; pass a monitoring URL, "
        "--ssh HOST, or system account credentials with --system-user or --system-creds, or set "
        "`http_port: 8222` in the config");
  }

  // ---- servers that are reported by other servers

  // Adds the remaining servers of the same clusters, and of clusters connected by gateways.
  void add_reported_servers() {
    for (std::size_t visited = 0; visited < servers().size();) {
      const auto first = std::exchange(visited, servers().size());
      if (search_.hosts.empty()) {
        add_members_by_address();
        for (auto i = first; i < visited; ++i)
          add_other_clusters(base::Json(servers()[i].varz.gateway["gateways"]));
      }
      for (auto i = first; i < visited; ++i)
        add_peers_of_unmonitored(DiscoveredServer(servers()[i]));
      add_over_ssh();
      if (visited == servers().size()) add_unrouted_members();
    }
  }

  // Searches the configured routes, because a server that is recovering its store has no route
  // connections yet.
  void add_unrouted_members() {
    const auto is_member = [&](const nats::Varz& varz) {
      return is_unrouted_member(varz, servers());
    };
    if (are_gone(unused_routes(servers()).size())) return;
    const auto routes = routes_to_search(servers());
    if (!search_.hosts.empty()) {
      std::set<std::string> hosts;
      for (const auto& route : routes)
        hosts.insert(route.host);
      return try_hosts(hosts, false);
    }

    const auto inspect = [&](const plan::Address& route) {
      if (net::is_own_host(route.host))
        return find_local_process(route.host, Trust::unconfirmed, is_member);
      auto server = find_monitoring(route, servers(), access_, is_member);
      // A server on a guessed port must not direct natsctl to another host.
      if (server) server->varz.host = route.host;
      return server;
    };
    for (auto& server : concurrently(routes, inspect)) {
      if (server) add(*std::move(server));
    }
  }

  // Members without a monitoring port can be watched through the system account.
  void add_unmonitored_members() {
    if (access_.auth.empty() ||
        std::ranges::none_of(servers(), &DiscoveredServer::is_reported_only))
      return;
    const auto member = first_member();
    if (member == servers().end()) return;
    plan::Node node{.client = client_address(*member), .executor = member->installation.executor};
    if (member->varz.tls_required || access_.auth.tls_required)
      node.tls_name = choose_tls_name(node, {}, access_);
    platform::add_routes(node);
    auto answered = inspect_through_system_account({net::client_url(node)}, access_);
    if (!answered) return found_.obstacles.push_back(answered.error().what);
    for (auto& server : *answered) {
      if (find_server_by_id(server.varz.server_id) != nullptr) add(std::move(server));
    }
  }

  void add_members_by_address() {
    auto missing = find_missing_servers(servers());
    std::erase_if(missing, [](const cluster::UnlistedServer& server) { return !server.client; });
    const auto inspect = [&](const cluster::UnlistedServer& unlisted) {
      const auto matches = [&](const nats::Varz& varz) { return varz.server_id == unlisted.id; };
      if (auto server = find_monitoring(unlisted.client, servers(), access_, matches)) {
        // Anyone can listen on a guessed port, and must not control where natsctl sends
        // credentials.
        if (server->installation.command.empty())
          std::tie(server->varz.host, server->varz.port) =
              std::tie(unlisted.client.host, unlisted.client.port);
        return *server;
      }
      auto server = reported_server(unlisted, servers().front());
      if (const auto local = platform::inspect_local_server(unlisted.client))
        server.installation = *local;
      return server;
    };
    add(concurrently(missing, inspect));
  }

  // A server without monitoring does not report its routes. Its peers are at the addresses that it
  // advertises or is configured with, or are local processes that are configured with its address.
  void add_peers_of_unmonitored(const DiscoveredServer& server) {
    if (!server.is_reported_only || is_temp_node(server)) return;
    const auto is_peer = [&](const nats::Varz& varz) {
      return is_peer_of_unmonitored(varz, servers());
    };
    for (const auto* urls : {&server.varz.cluster.urls, &server.varz.connect_urls}) {
      for (const auto& url : *urls) {
        const auto address = plan::parse_address(url);
        const auto is_there = [&](const DiscoveredServer& known) {
          return leads_to(*address, known);
        };
        if (!address || std::ranges::any_of(servers(), is_there)) continue;
        auto peer =
            search_.hosts.empty() ? find_monitoring(*address, {}, access_, is_peer) : std::nullopt;
        if (peer) {
          add(*std::move(peer));
        } else if (!net::is_own_host(address->host)) {
          try_hosts({address->host}, false);
        }
      }
    }
    if (!search_.hosts.empty() || !net::is_own_host(server.installation.host)) return;
    while (auto peer = find_local_process(server.installation.host, Trust::unconfirmed, is_peer))
      add(*std::move(peer));
  }

  // A member may advertise no address, as with an access-only temporary node. If it is local, find
  // it among the listening processes.
  void add_silent_local_members() {
    for (const auto& peer : missing_peers(servers())) {
      if (!net::is_own_host(peer.ip)) continue;
      const auto is_peer = [&](const nats::Varz& varz) { return varz.server_id == peer.remote_id; };
      // The process is trusted: its user already runs a member on this host, and can read whatever
      // that member receives.
      if (auto server = find_local_process(peer.ip, Trust::member, is_peer))
        add(*std::move(server));
    }
  }

  // Searches the listening processes of trusted users. `host` is an address of this host.
  std::optional<DiscoveredServer> find_local_process(
      const std::string& host, Trust trust, const std::function<bool(const nats::Varz&)>& matches) {
    std::set<std::vector<std::string>> tried;  // command lines
    for (const auto& listener : net::all_listeners()) {
      const plan::Address address{listener.is_wildcard() ? host : listener.host, listener.port};
      const auto local = platform::inspect_local_server(address);
      if (!local || !server_users({}, servers()).contains(local->user) ||
          !tried.insert(local->command).second || !platform::is_local_server_binary(local->binary))
        continue;
      auto server = find_local_server(address, access_, trust);
      if (server && matches(server->varz)) return *std::move(server);
    }
    return std::nullopt;
  }

  void add_other_clusters(const base::Json& gateways) {
    for (const auto& cluster : gateways.items()) {
      const auto is_new = [&](const nats::Varz& varz) {
        return varz.cluster.name == cluster["name"].text() &&
               find_server_by_id(varz.server_id) == nullptr;
      };
      for (const auto& url : cluster["urls"].texts()) {
        const auto address = plan::parse_address(url);
        if (auto server =
                address ? find_monitoring(*address, servers(), access_, is_new) : std::nullopt)
          add(*std::move(server));
      }
    }
  }

  // Returns the members whose process is unknown, with the addresses of their hosts.
  std::vector<nats::RoutePeer> wanted_members() {
    auto wanted = missing_peers(servers());
    for (const auto& server : servers()) {
      if (!server.installation.command.empty()) continue;
      auto& member = wanted.emplace_back();
      member.remote_id = server.varz.server_id;
      member.remote_name = server.varz.server_name;
      member.ip = (server.monitor ? server.monitor : client_address(server)).host;
    }
    std::erase_if(wanted, [&](const nats::RoutePeer& member) {
      return search_.hosts.empty() && net::is_own_host(member.ip);
    });
    return wanted;
  }

  // Looks for member processes over ssh. Tries route hostnames and server names before IP
  // addresses, because the ssh config and known_hosts usually list names.
  void add_over_ssh() {
    std::set<std::string> names;
    for (const auto& member : wanted_members()) {
      const bool has_alias = !ssh_names_.destination(member.ip).ends_with(member.ip);
      if (has_alias || plan::Address{member.ip}.has_host_name()) names.insert(member.ip);
    }
    try_hosts(names, true);

    names.clear();
    for (const auto& member : wanted_members()) {
      if (member.remote_name && member.remote_name != member.remote_id)
        names.insert(*member.remote_name);
      for (const auto& url : servers().front().varz.cluster.urls) {
        const auto route = plan::parse_address(url);
        if (route && route->has_host_name()) names.insert(route->host);
      }
    }
    try_hosts(names, false);

    names.clear();
    for (const auto& member : wanted_members())
      names.insert(member.ip);
    try_hosts(names, true);
  }

  // Peers keep reporting the IP address of a dead host until its routes time out.
  bool is_unresponsive_host(const std::string& host) const {
    return std::ranges::any_of(host_errors_, [&](const auto& entry) {
      return net::has_ssh_timed_out(entry.first) &&
             net::is_same_host(host, plan::ExecutorSpec{.host = entry.first}.host_name());
    });
  }

  // Keeps only wanted members, since a host may run other servers, too.
  void try_hosts(const std::set<std::string>& hosts, bool reports_failures) {
    std::vector<std::string> destinations;
    for (const auto& host : hosts) {
      // Validate the name: it comes from a server, and ssh's ProxyCommand passes it to a shell.
      if (!plan::parse_address(plan::Address{host, 1}.text())) continue;
      if (purpose_ == Purpose::status && is_unresponsive_host(host)) continue;
      const auto destination = ssh_names_.destination(host);
      if (!std::ranges::contains(search_.hosts, destination) && tried_.insert(destination).second)
        destinations.push_back(destination);
    }
    const auto wanted = wanted_members();

    Errors errors;
    for (auto& server : search_hosts(destinations, errors)) {
      if (is_among(wanted, server) || is_unrouted_member(server.varz, servers()) ||
          is_peer_of_unmonitored(server.varz, servers()))
        add(std::move(server));
    }
    if (const auto searched = errors.result(); !searched && reports_failures)
      found_.obstacles.push_back(searched.error().what);
  }

  static bool is_among(const std::vector<nats::RoutePeer>& peers, const DiscoveredServer& server) {
    return std::ranges::count(peers, server.varz.server_id, &nats::RoutePeer::remote_id) > 0;
  }

  // Another user's process can claim any server ID. It is therefore queried last, only if a member
  // is missing, and only if no other user runs a server on its host. It receives no credentials,
  // and its config is not read.
  void add_members_of_other_users() {
    for (const auto& candidate : of_other_users_) {
      const auto& place = candidate.installation;
      const auto wanted = wanted_members();
      if (!wanted.empty() && users_by_host_.at(place.executor.host).size() == 1) {
        if (!candidate.problem.empty()) {
          unidentified_.push_back(candidate);
          continue;
        }
        auto server = find_server_at(
            candidate.listens, {.executor = place.executor}, access_, Trust::unconfirmed);
        if (server && is_among(wanted, *server)) {
          server->installation = place;
          add(*std::move(server));
          continue;
        }
      }
      ignore(fmt::format("{} of user {}", candidate.name, place.user),
             "cannot confirm that this OS user runs the cluster's servers");
    }
  }

  // ---- members that are down

  // Returns an error that asks the operator to choose between the servers of different OS users.
  Error ambiguous_user_error() const {
    std::string what = "cannot tell which user's servers you mean:";
    std::set<std::string> users;
    for (const auto& candidate : of_other_users_) {
      const auto& place = candidate.installation;
      if (!users.insert(place.user).second) continue;
      std::set<int> ports;
      for (const auto& address : candidate.listens)
        ports.insert(address.port);
      what += fmt::format("\n  user {} on {}", place.user, place.executor.host_name());
      if (!ports.empty()) what += fmt::format(", listening on {}", fmt::join(ports, ", "));
    }
    return {ErrorCode::invalid, what + "\nAdd the URL of one of your servers: nats://HOST:PORT"};
  }

  Error no_running_server_error() const {
    if (down_.empty() && !of_other_users_.empty()) return ambiguous_user_error();
    auto places = search_.hosts;
    std::erase_if(places, [&](const auto& host) { return host_errors_.contains(host); });
    for (const auto& candidate : down_)
      places.push_back(candidate.name);
    auto what =
        (places.empty() ? "" : base::join(places, ", ") + ": ") + "no running NATS server found";
    for (const auto& candidate : down_) {
      if (const auto crash = describe_last_crash(candidate.installation); !crash.empty())
        what += "\n  " + candidate.name + " " + crash;
    }
    return {ErrorCode::not_found, what};
  }

  bool has_member_on(const std::string& host) {
    return std::ranges::any_of(servers(), [&](const DiscoveredServer& server) {
      return server.installation.executor.host == host && !is_temp_node(server);
    });
  }

  void add_down_member(const platform::Installation& place, const DiscoveredServer& model) {
    if (!platform::traits_of(place.executor).uses_images && has_member_on(place.executor.host))
      return;
    const auto config = read_config(place, {place.host, model.varz.port});
    auto server =
        describe_down_member(place, config ? std::optional(*config) : std::nullopt, model);
    if (!server || is_temp_node(*server)) return;

    auto& varz = server->varz;
    // A server in lame duck mode still has routes, which give its ID. Before 2.10, they omit its
    // name.
    for (const auto& peer : wanted_members()) {
      if (peer.remote_name.value_or(varz.server_name) == varz.server_name &&
          varz.server_name != varz.server_id)
        varz.server_id = peer.remote_id;
    }

    // Skip a server that was already found under a different hostname.
    const auto has_its_name = [&](const DiscoveredServer& known) {
      return known.varz.server_name == varz.server_name && known.varz.server_id != varz.server_id;
    };
    if (std::ranges::any_of(servers(), has_its_name)) return;

    // `status` polls it anyway, and should not stall during a run.
    if (purpose_ != Purpose::status)
      awaited_.names.push_back(varz.server_name == varz.server_id ? client_address(*server).text()
                                                                  : varz.server_name);
    add(*std::move(server));
  }

  Result<void> add_down_members() {
    const auto running = first_member();
    if (running == servers().end()) return no_running_server_error();
    // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): adding a member moves it
    const auto model = *running;
    const auto add_unit_on = [&](const std::string& host) {
      if (has_member_on(host) || host_errors_.contains(host)) return;
      const auto unit = platform::inspect_unit_like(model.installation, host);
      if (unit && unit->is_retired) retired_hosts_.insert(host);
      if (unit && !unit->is_retired) add_down_member(*unit, model);
    };

    for (const auto& candidate : down_)
      add_down_member(candidate.installation, model);
    for (const auto& host : empty_hosts_)
      add_unit_on(host);
    const auto routes = unused_routes(servers());
    for (const auto& route : routes) {
      if (!are_gone(routes.size())) add_unit_on(ssh_names_.destination(route.host));
    }
    return {};
  }

  // Returns whether a server that was found has this client, route or monitoring address.
  bool has_server_at(const plan::Address& address) {
    return std::ranges::any_of(servers(),
                               [&](const auto& server) { return leads_to(address, server); }) ||
           find_server_by_id(server_id_at(address)) != nullptr;
  }

  std::vector<MissingServer> missing_hosts() {
    std::vector<MissingServer> missing;
    for (const auto& host : empty_hosts_) {
      if (has_member_on(host) || retired_hosts_.contains(host)) continue;
      const auto error = host_errors_.find(host);
      if (error == host_errors_.end()) {
        missing.push_back({host, "no NATS server is running on this host"});
      } else {
        auto cause = error->second.what;
        if (cause.starts_with(host + ": ")) cause.erase(0, host.size() + 2);
        missing.push_back({host, cause, false, false});
      }
    }
    return missing;
  }

  std::vector<MissingServer> missing_at_addresses(std::vector<plan::Address> addresses) {
    std::erase_if(addresses, [&](const plan::Address& address) {
      return retired_hosts_.contains(ssh_names_.destination(address.host)) ||
             has_server_at(address);
    });
    return concurrently(addresses, missing_at);
  }

  // The meta group, the operator's hosts and URLs, and the routes know one server by different
  // names. A less reliable source is therefore used only if it reveals more servers.
  void name_absent_members() {
    auto& names = awaited_.names;  // so far, the members that are down but in the plan
    auto peers = missing_peers(servers());
    std::erase_if(peers, [](const auto& peer) { return is_temp_node(peer); });
    if (peers.empty()) found_.absent = absent_meta_peers(servers());

    auto& missing = found_.missing;
    // `status` also needs the sources that only tell whether the absent peers are down.
    const bool merges = purpose_ == Purpose::status;
    const auto known_count = [&] {
      return std::max({missing.size(), merges ? 0 : found_.absent.size(), gone_.size()});
    };
    const auto consider = [&](std::vector<MissingServer> source) {
      if (source.size() > known_count()) missing = std::move(source);
    };
    consider(missing_hosts());
    consider(unidentified_members_);
    consider(missing_at_addresses(unconfirmed_urls_));
    awaited_.is_certain = !names.empty() || !found_.absent.empty() || !missing.empty();
    // A StatefulSet names all its members, and a peer that was not found may be at any route.
    if (search_.stateful_set.empty() && peers.empty()) {
      auto unused = unused_routes(servers());
      std::erase_if(unused,
                    [&](const auto& route) { return is_removed_from_configs(route, servers()); });
      if (unused.size() <= known_count()) unused.clear();  // each can take two timeouts
      auto routes = missing_at_addresses(std::move(unused));
      for (auto& route : routes)
        route.is_route = true;
      consider(std::move(routes));
    }

    if (merges) merge_missing_with(peers);
    names.insert(names.end(), found_.absent.begin(), found_.absent.end());
    for (const auto& server : missing) {
      if (server.is_down) names.push_back(server.name);
    }
    std::erase_if(names, [&](const auto& name) { return is_gone(name); });
    if (!names.empty() || !found_.obstacles.empty() || (merges && !missing.empty())) return;
    for (const auto& peer : peers)  // it may have exited during the search
      names.push_back(peer.remote_name.value_or(peer.ip));
  }

  // `routed` are the peers that were not found although they still have routes.
  void merge_missing_with(const std::vector<nats::RoutePeer>& routed) {
    // A StatefulSet or an engine lists all that can run. A peer without a name is a gap of the plan.
    const bool lists_all = !platform::is_empty(search_) && search_.hosts.empty();
    const auto has_name = [](const nats::RoutePeer& peer) {
      return peer.remote_name.value_or(peer.remote_id) != peer.remote_id;
    };
    if (found_.missing.empty()) {
      if (lists_all || !std::ranges::all_of(routed, has_name)) return;
      for (const auto& peer : routed)
        found_.missing.push_back(
            {peer.ip,
             "no monitoring port answers; if it has one, add its host or URL to the command",
             false,
             false});
    }
    auto names = found_.absent;
    for (const auto& peer : routed)
      names.push_back(has_name(peer) ? peer.remote_name.value_or("") : peer.ip);
    found_.missing = merge_missing(names, std::move(found_.missing), routed.empty());
    if (!found_.missing.empty()) found_.absent.clear();
  }

  void complete_servers() {
    const auto complete = [this](DiscoveredServer server) {
      if (server.installation.is_down) return std::pair(std::move(server), std::string());
      // Set up ssh access, so that a draft plan is only missing the process details.
      if (const auto& host = server.monitor.host;
          server.installation.command.empty() && server.monitor && !net::is_own_host(host))
        server.installation.executor = platform::ssh_access(search_, ssh_names_.destination(host));

      std::string note;
      if (const auto& command = server.installation.command;
          config::find_config_argument(command).empty()) {
        if (!command.empty())
          server.server_config.emplace(nats::ConfigValue::map(),
                                       config::read_command_line(command, {}).args);
      } else {
        auto config = read_config(server.installation, client_address(server));
        if (config)
          server.server_config = *std::move(config);
        else if (purpose_ != Purpose::status)
          note = fmt::format(
              "{}: cannot read the config: {}", server.varz.server_name, config.error().what);
      }
      return std::pair(std::move(server), note);
    };

    auto completed = concurrently(servers(), complete);
    for (std::size_t i = 0; i < completed.size(); ++i) {
      servers()[i] = std::move(completed[i].first);
      if (!completed[i].second.empty()) found_.notes.push_back(completed[i].second);
    }
  }

  const platform::Search& search_;
  const Access& access_;
  const Purpose purpose_;
  const std::vector<std::string>& gone_;
  const SshNames ssh_names_;
  std::set<std::string> tried_;                                 // ssh destinations
  std::vector<plan::Address> named_;                            // in the operator's URLs
  std::map<std::string, std::set<std::string>> users_by_host_;  // of all candidates
  Candidates of_other_users_;                                   // see server_users()
  Candidates unidentified_;                                     // each with its problem
  Candidates down_;
  std::set<std::string> retired_hosts_;
  std::vector<std::string> empty_hosts_;  // named by the operator, but without a running member
  std::vector<MissingServer> unidentified_members_;  // named by the operator, and running
  std::vector<plan::Address> unconfirmed_urls_;      // named by the operator, but led to no server
  Errors unanswered_;                                // of these hosts and URLs
  std::map<std::string, Error> host_errors_;
  Awaited awaited_;
  FoundServers found_;
};

}  // namespace

Result<FoundServers> find_running_servers(const std::vector<std::string>& urls,
                                          const platform::Search& search,
                                          const Access& access,
                                          Purpose purpose,
                                          const std::vector<std::string>& gone) {
  const auto timeout = purpose == Purpose::change ? kRestartTimeout : kShortRestartTimeout;
  constexpr std::size_t kMaxNames = 3;
  Result<FoundServers> found = FoundServers();
  base::Wait wait{.timeout = kShortRestartTimeout, .interval = std::chrono::milliseconds(500)};

  bool is_first = true;
  const auto is_complete = [&] {
    const base::ProgressScope silence([](const std::string&) {});  // hide per-command progress
    ClusterSearch attempt(search, access, purpose, gone);
    found = attempt.find(urls);
    // A server on such a host is not about to finish a restart, and `status` should be quick.
    if (purpose == Purpose::status && attempt.has_unresponsive_host()) return true;
    if (found && has_unknown_temp_node(found->servers) && std::exchange(is_first, false))
      return false;
    const auto& awaited = attempt.awaited();
    if (awaited.is_certain) wait.timeout = timeout;
    wait.progress = fmt::format("waiting up to {} for {}, which may be restarting",
                                base::format_duration(wait.timeout),
                                found ? base::first_few(awaited.names, kMaxNames) : "a server");
    return found ? awaited.names.empty() : found.error().code != ErrorCode::not_found;
  };

  // Start the timeout after the first search, which may be slow.
  if (!is_complete()) TRY(base::wait_until(wait, is_complete));
  return found;
}

}  // namespace discover
