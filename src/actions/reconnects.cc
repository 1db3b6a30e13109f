// SPDX-License-Identifier: Apache-2.0
#include "actions/reconnects.h"

#include "base/files.h"
#include "base/text.h"

#include <algorithm>

#include <fmt/core.h>

namespace actions {

namespace {

// Client libraries retry every 2 s.
constexpr base::nanoseconds kReconnectTimeout = std::chrono::seconds(30);
constexpr base::nanoseconds kPollInterval = std::chrono::seconds(1);

std::set<std::string> find_responsive_servers(const monitor::Poller& poller) {
  std::set<std::string> names;
  const auto snapshot = poller.latest();
  for (const auto& [name, sample] : snapshot.nodes) {
    if (sample.varz) names.insert(name);
  }
  return names;
}

// Returns nothing if one of the servers cannot list its clients.
std::optional<ClientCounts> count_clients_on(const monitor::Poller& poller,
                                             const std::set<std::string>& servers) {
  ClientCounts counts;
  for (const auto& name : servers) {
    const auto clients = poller.clients(name);
    if (!clients) return std::nullopt;
    merge(counts, count_clients(*clients));
  }
  return counts;
}

base::fs::path rejected_clients_file(const Context& context) {
  return context.run_directory / "rejected-clients";
}

base::fs::path missing_clients_file(const base::fs::path& run_directory) {
  return run_directory / "missing-clients";
}

bool was_refused_before_run(const monitor::Baseline& before, const std::string& refusal) {
  return std::all_of(before.begin(), before.end(), [&](const auto& node) {
    return node.first == monitor::kWholeCluster || node.second.refused_clients.contains(refusal);
  });
}

// A client may stay away for reasons of its own, but not because the servers now reject its login.
base::Result<void> check_not_rejected(const Context& context, const ClientCounts& missing_clients) {
  if (context.plan.policy.accepts_config_change("authorization")) return {};
  ClientCounts rejected;
  const auto snapshot = context.poller.poll_now();
  for (const auto& [node, sample] : snapshot.nodes) {
    for (const auto& refusal : sample.refused_clients.value_or(std::set<std::string>())) {
      if (was_refused_before_run(context.before, refusal)) continue;
      for (const auto& [client, presence] : missing_clients) {
        if (refusal.ends_with(
                fmt::format("({}{}{})", client.name, client.name.empty() ? "" : ", ", client.ip)))
          rejected[client] = presence;
      }
    }
  }
  if (rejected.empty()) return {};
  auto lines = base::read_or_empty(rejected_clients_file(context));
  for (const auto& [client, presence] : rejected)
    lines += client.text() + "\n";
  TRY(base::write_file(rejected_clients_file(context), lines));
  return base::Error(
      base::ErrorCode::refused,
      fmt::format("the servers reject the login of clients that were connected: {}; restore their "
                  "credentials in the config and reload the servers, or update the clients",
                  client_names(rejected)));
}

}  // namespace

std::optional<ClientCounts> count_clients_elsewhere(const monitor::Poller& poller,
                                                    const std::string& node) {
  auto servers = find_responsive_servers(poller);
  servers.erase(node);
  return count_clients_on(poller, servers);
}

std::optional<Clients> list_clients_by_server(const monitor::Poller& poller,
                                              const std::string& node) {
  const auto own = poller.clients(node);
  if (!own) return std::nullopt;
  auto servers = find_responsive_servers(poller);
  servers.erase(node);
  const auto others = count_clients_on(poller, servers);
  if (!others) return std::nullopt;
  Clients clients{.of_node = count_clients(*own), .all = *others, .responsive_servers = servers};
  merge(clients.all, clients.of_node);
  return clients;
}

base::Result<void> wait_for_reconnects(const Context& context,
                                       const std::string& node,
                                       const std::optional<Clients>& before) {
  if (!before) {
    context.add_note("unknown whether its clients reconnected: they were not listed before");
    return {};
  }
  if (context.plan.has_unmonitored_servers()) {
    context.add_note(
        "unknown whether its clients reconnected: they may be on servers that the plan excludes");
    return {};
  }
  const auto end = context.clock.now() + kReconnectTimeout;
  ClientCounts missing_clients;
  bool known = false;
  for (;;) {
    const auto servers = find_responsive_servers(context.poller);
    // A server that responded before and does not now may have the clients, so the missing ones are
    // unknown.
    known = std::includes(servers.begin(),
                          servers.end(),
                          before->responsive_servers.begin(),
                          before->responsive_servers.end());
    const auto now = known ? count_clients_on(context.poller, servers) : std::nullopt;
    known = now.has_value();
    if (now) {
      missing_clients = missing(before->of_node, before->all, *now);
      if (missing_clients.empty()) return {};
      context.report_progress(fmt::format(
          "{}: waiting for clients to reconnect: {}", node, client_names(missing_clients)));
    }
    if (context.clock.now() >= end) break;
    TRY(context.wait(kPollInterval));
  }
  if (known) {
    TRY(check_not_rejected(context, missing_clients));
    const auto file = missing_clients_file(context.run_directory);
    TRY(base::write_file(file, base::read_or_empty(file) + client_names(missing_clients) + "\n"));
  }
  context.add_note(known ? fmt::format("clients not reconnected within {}: {}",
                                       base::format_duration(kReconnectTimeout),
                                       client_names(missing_clients))
                         : "unknown whether its clients reconnected: a server does not respond");
  return {};
}

std::string describe_missing_clients(const base::fs::path& run_directory) {
  auto names = base::split(base::read_or_empty(missing_clients_file(run_directory)), '\n');
  std::erase(names, "");
  if (names.empty()) return {};
  return fmt::format("; clients not reconnected within {}: {}",
                     base::format_duration(kReconnectTimeout),
                     base::join(names, ", "));
}

base::Result<void> check_rejected_clients_returned(const Context& context) {
  const auto file = rejected_clients_file(context);
  auto absent = base::split(base::read_or_empty(file), '\n');
  std::erase(absent, "");
  if (absent.empty()) return {};
  const auto connected = count_clients_on(context.poller, find_responsive_servers(context.poller));
  for (const auto& [client, presence] : connected.value_or(ClientCounts()))
    std::erase(absent, client.text());
  if (absent.empty()) return {};
  return base::Error(base::ErrorCode::refused,
                     fmt::format("clients whose login was rejected are still not connected: {}; if "
                                 "that is intended, remove {} and resume the run",
                                 base::join(absent, ", "),
                                 file.string()));
}

}  // namespace actions
