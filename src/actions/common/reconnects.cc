// SPDX-License-Identifier: Apache-2.0
#include "actions/common/reconnects.h"

#include "actions/common/server.h"
#include "base/contains.h"
#include "base/files.h"
#include "base/log.h"
#include "base/text.h"
#include "clients/expected_clients.h"
#include "cluster/client_library.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

namespace actions {

namespace {

using base::Result;
using Connections = std::vector<nats::ConnInfo>;

// Client libraries retry every 2 s.
constexpr base::nanoseconds kReconnectTimeout = std::chrono::seconds(30);
constexpr base::nanoseconds kPollInterval = std::chrono::seconds(1);
constexpr const char* kRecordFile = "expected-clients.json";
constexpr int kListAttempts = 3;

std::vector<std::string> find_responsive_servers(const cluster::Poller& poller) {
  std::vector<std::string> names;
  const auto snapshot = poller.latest();
  for (const auto& [name, sample] : snapshot.nodes) {
    if (sample.varz) names.push_back(name);
  }
  return names;
}

void append_connections(Connections& to, const Connections& more) {
  to.insert(to.end(), more.begin(), more.end());
}

Result<clients::ExpectedClients> load_record(const base::fs::path& run_directory) {
  const auto file = run_directory / kRecordFile;
  if (std::error_code failure; !base::fs::exists(file, failure) && !failure)
    return clients::ExpectedClients();
  auto json = base::Json::parse(TRY(base::read_file(file)));
  if (!json) return std::move(json).error().in(file.string());
  return clients::ExpectedClients::from_json(*json);
}

Result<void> save_record(const base::fs::path& run_directory,
                         const clients::ExpectedClients& expected) {
  return base::write_file(run_directory / kRecordFile, expected.to_json().dump() + "\n");
}

// Adds those with a higher ID than `newer_than`. The others must not be counted again: one that
// hands over has two connections for a while.
Result<void> add_clients_of(const Context& context,
                            const std::string& node,
                            std::uint64_t newer_than,
                            clients::ExpectedClients& expected) {
  const auto time = context.clock.wall();
  auto servers = find_responsive_servers(context.poller);
  if (!node.empty() && !base::contains(servers, node)) servers.push_back(node);
  Connections leaving;
  Connections all;
  for (const auto& server : servers) {
    const auto clients = TRY(context.poller.clients(server));
    append_connections(all, clients);
    if (node.empty() || server == node) append_connections(leaving, clients);
  }
  std::erase_if(leaving, [&](const auto& client) { return client.cid <= newer_than; });
  expected.add(leaving, all, context.plan.policy.accept, time);
  return {};
}

enum class IfUnlisted { retry, ignore };

Result<void> record_clients_of(const Context& context,
                               const std::string& node,
                               std::uint64_t newer_than = 0,
                               IfUnlisted if_unlisted = IfUnlisted::retry) {
  if (context.plan.policy.accept.covers(clients::kMissingClients.id)) return {};
  auto expected = TRY(load_record(context.run_directory));
  for (int attempt = 1; !add_clients_of(context, node, newer_than, expected); ++attempt) {
    if (if_unlisted == IfUnlisted::ignore) return {};
    if (attempt == kListAttempts) {
      expected.add_unlisted(node.empty() ? "the cluster" : node);
      break;
    }
    TRY(context.pause(kPollInterval));
  }
  if (expected.empty() && expected.unlisted_nodes().empty()) return {};
  return save_record(context.run_directory, expected);
}

// For a record that expects fewer clients, so that the previous one is safe.
void try_to_save(const Context& context, const clients::ExpectedClients& expected) {
  if (const auto saved = save_record(context.run_directory, expected); !saved)
    base::log::warn("{}", saved.error().what);
}

std::uint64_t newest_of(const Connections& clients, std::uint64_t newest) {
  for (const auto& client : clients)
    newest = std::max(newest, client.cid);
  return newest;
}

// A client on a server that does not respond counts as missing. The closed connections are read
// first, so that none is counted both as open and as closed.
clients::ClientCounts find_missing(const cluster::Poller& poller,
                                   clients::ExpectedClients& expected,
                                   const std::string& stopped_node = {}) {
  Connections connections;
  for (const auto& server : find_responsive_servers(poller)) {
    if (server == stopped_node) continue;
    if (const auto closed = poller.closed_clients(server)) append_connections(connections, *closed);
    if (const auto open = poller.clients(server)) append_connections(connections, *open);
  }
  return expected.update(connections);
}

bool was_refused_before_run(const cluster::Baseline& before, const std::string& refusal) {
  return std::all_of(before.begin(), before.end(), [&](const auto& node) {
    return node.first == cluster::kWholeCluster || node.second.refused_clients.contains(refusal);
  });
}

// Returns the missing clients whose login the servers reject now.
clients::ClientCounts find_rejected(const Context& context,
                                    const clients::ClientCounts& missing_clients) {
  clients::ClientCounts rejected;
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
  return rejected;
}

// Returns the clients that are still missing.
Result<clients::ClientCounts> wait_for_clients(const Context& context,
                                               clients::ExpectedClients& expected) {
  base::Wait wait{.timeout = kReconnectTimeout, .interval = kPollInterval};
  clients::ClientCounts missing_clients;
  const auto are_back = [&] {
    missing_clients = find_missing(context.poller, expected);
    wait.progress = "waiting for clients to reconnect: " + clients::client_names(missing_clients);
    return !expected.is_waiting();
  };
  TRY(context.wait_until(wait, are_back));
  return missing_clients;
}

}  // namespace

std::optional<clients::ClientCounts> count_clients_elsewhere(const cluster::Poller& poller,
                                                             const std::string& node) {
  clients::ClientCounts counts;
  for (const auto& server : find_responsive_servers(poller)) {
    if (server == node) continue;
    const auto clients = poller.clients(server);
    if (!clients) return std::nullopt;
    clients::merge(counts, clients::count_clients(*clients));
  }
  return counts;
}

Result<void> expect_reconnects(Context& context, const std::string& node) {
  auto recorded = record_clients_of(context, node);
  context.changed_nothing = !recorded;
  return recorded;
}

Result<void> expect_new_clients(const Context& context,
                                const std::string& node,
                                const Connections& clients,
                                std::uint64_t& newest) {
  const auto previous = std::exchange(newest, newest_of(clients, newest));
  return newest > previous ? record_clients_of(context, node, previous) : Result<void>();
}

Result<void> DrainRecorder::confirm_stop() {
  if (const auto open = context_.poller.clients(node_.name)) newest_client_ = newest_of(*open, 0);
  TRY(expect_reconnects(context_, node_.name));
  TRY(actions::confirm_stop(context_));
  poll();
  return {};
}

Result<void> DrainRecorder::wait_for_exit(const base::ProcessId& id,
                                          const std::function<bool()>& should_give_up) {
  return actions::wait_for_exit(context_, node_, id, drain_limit(context_.plan, node_), [&] {
    poll();
    return should_give_up && should_give_up();
  });
}

void DrainRecorder::poll() {
  if (!has_clients_) return;
  const auto open = context_.poller.clients(node_.name);
  if (!open) return;
  has_clients_ = !std::ranges::all_of(*open, cluster::is_natsctl_client);
  const auto previous = std::exchange(newest_client_, newest_of(*open, newest_client_));
  if (newest_client_ > previous)
    static_cast<void>(record_clients_of(context_, node_.name, previous, IfUnlisted::ignore));
  if (auto closed = context_.poller.closed_clients(node_.name)) closed_ = *std::move(closed);
}

void DrainRecorder::finish() {
  auto expected = load_record(context_.run_directory);
  if (!expected || expected->empty()) return;
  expected->remove_finished(closed_);
  find_missing(context_.poller, *expected, node_.name);
  try_to_save(context_, *expected);
}

Result<void> wait_for_reconnects(const Context& context) {
  auto expected = TRY(load_record(context.run_directory));
  if (!expected.is_waiting()) return {};
  const auto missing_clients = TRY(wait_for_clients(context, expected));
  clients::ClientCounts rejected;
  if (expected.is_waiting()) {
    context.add_note(fmt::format("clients not reconnected within {}: {}",
                                 base::format_duration(kReconnectTimeout),
                                 clients::client_names(missing_clients)));
    rejected = find_rejected(context, missing_clients);
  }
  if (context.plan.policy.accepts_config_change("authorization"))
    expected.remove(std::exchange(rejected, {}));
  expected.give_up();
  try_to_save(context, expected);
  if (rejected.empty()) return {};
  return base::Error(
      base::ErrorCode::refused,
      fmt::format("the servers reject the login of clients that were connected: {}; restore their "
                  "credentials in the config and reload the servers, or update the clients",
                  clients::client_names(rejected)));
}

Result<void> inherit_expected_clients(const std::filesystem::path& previous_run,
                                      const std::filesystem::path& run_directory) {
  auto expected = TRY(load_record(previous_run));
  if (expected.empty() && expected.unlisted_nodes().empty()) return {};
  expected.give_up();
  return save_record(run_directory, expected);
}

std::string describe_missing_clients(const plan::Plan& plan,
                                     const cluster::Poller& poller,
                                     const std::filesystem::path& run_directory) {
  auto expected = load_record(run_directory);
  if (!expected) return "it is unknown whether all clients reconnected: " + expected.error().what;
  expected->remove_accepted(plan.policy.accept);
  const auto missing_clients =
      expected->empty() ? clients::ClientCounts() : find_missing(poller, *expected);
  if (!missing_clients.empty()) {
    return fmt::format(
        "disconnected clients have not returned{}: {}; check their logs and restart them; if they "
        "come and go, accept that by name: {}",
        plan.has_unmonitored_servers() ? ", unless to an excluded server" : "",
        clients::client_names(missing_clients),
        findings::option_accepting(clients::kMissingClients,
                                   clients::subject_of(missing_clients.begin()->first.name)));
  }
  const auto& unlisted = expected->unlisted_nodes();
  if (unlisted.empty() || plan.policy.accept.covers(clients::kMissingClients.id)) return {};
  return fmt::format(
      "it is unknown whether the clients of {} reconnected, since /connz did not list them "
      "before; check the applications",
      base::join({unlisted.begin(), unlisted.end()}, ", "));
}

}  // namespace actions
