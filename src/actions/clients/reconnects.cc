// SPDX-License-Identifier: Apache-2.0
#include "actions/clients/reconnects.h"

#include "actions/common/query_servers.h"
#include "actions/common/server.h"
#include "base/files.h"
#include "base/first_few.h"
#include "base/log.h"
#include "canary/analysis.h"
#include "canary/locked_out.h"
#include "checks/config_checks.h"
#include "cluster/client_library.h"
#include "cluster/snapshot_summary.h"
#include "playbook/drain_policy.h"
#include "playbook/operation_type.h"
#include "playbook/reload.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/core.h>

// A cluster can be healthy even though its applications never reconnected, so clients are tracked
// separately from the health gates:
//
// 1. Before a disconnect, the affected clients are saved to disk. A stopped server cannot list its
//    former clients, so a resumed run could not reconstruct the list.
// 2. During the shutdown, DrainRecorder adds clients that connected late. It then removes those
//    that closed their own connection, since they are not expected to return.
// 3. Afterwards, the list is matched against the connections of all servers. This includes closed
//    connections, which reveal short-lived clients and authentication failures.
namespace actions {

namespace {

using base::Result;
using Connections = std::vector<nats::ConnInfo>;

// Client libraries retry every 2 s.
constexpr base::nanoseconds kReconnectTimeout = std::chrono::seconds(30);
constexpr base::nanoseconds kPollInterval = std::chrono::seconds(1);
constexpr const char* kRecordFile = "expected-clients.json";
constexpr int kListAttempts = 3;
constexpr int kMaxListedSubjects = 20'000;  // of a server whose clients are listed every second
constexpr std::size_t kMaxNamedApplications = 5;

void append_connections(Connections& to, const Connections& more) {
  to.insert(to.end(), more.begin(), more.end());
}

// Concatenates the connection lists, skipping servers that did not respond.
Connections concat_connections(const std::vector<Result<Connections>>& lists) {
  Connections all;
  for (const auto& some : lists) {
    if (some) append_connections(all, *some);
  }
  return all;
}

Result<void> save_record(const base::fs::path& run_directory,
                         const clients::ExpectedClients& expected) {
  return base::write_file(run_directory / kRecordFile, expected.to_json().dump() + "\n");
}

// Lists a server's clients. Leaf nodes come from /leafz, since not all versions list them in
// /connz.
Result<Connections> list_open_clients(const cluster::Poller& poller,
                                      const cluster::Snapshot& snapshot,
                                      const std::string& server) {
  using Subjects = cluster::Poller::Subjects;
  const auto* sample = snapshot.find(server);
  const bool is_small = sample && sample->varz && sample->varz->subscriptions <= kMaxListedSubjects;
  auto clients = TRY(poller.clients(server, is_small ? Subjects::list : Subjects::omit));
  std::erase_if(clients, cluster::is_leaf_node);
  if (sample && sample->leafz) {
    for (const auto& leaf : sample->leafz->leafs)
      clients.push_back({.kind = "Leafnode", .name = "leaf node", .account = leaf.account});
  }
  return clients;
}

// Adds the node's clients with an ID above `newer_than` to `expected`. Older clients must not be
// counted again, because a client briefly has two connections while it switches servers.
Result<void> add_clients_of(const Context& context,
                            const std::string& node,
                            std::uint64_t newer_than,
                            clients::ExpectedClients& expected) {
  const auto time = context.clock.wall();
  const auto snapshot = context.poller.cached();
  auto servers = responsive_servers(snapshot, node);
  servers.push_back(node);
  const auto lists = query_servers(servers, [&](const auto& server) {
    return list_open_clients(context.poller, snapshot, server);
  });

  Connections all;
  for (const auto& clients : lists) {
    if (!clients) return clients.error();
    append_connections(all, *clients);
  }
  auto leaving = *lists.back();
  if (newer_than > 0)
    std::erase_if(leaving, [&](const auto& client) { return client.cid <= newer_than; });
  expected.add(leaving, all, time);
  return {};
}

enum class IfUnlisted { retry, ignore };

Result<void> record_clients_of(const Context& context,
                               const std::string& node,
                               std::uint64_t newer_than = 0,
                               IfUnlisted if_unlisted = IfUnlisted::retry) {
  auto expected = TRY(load_expected_clients(context.run_directory));
  for (int attempt = 1; !add_clients_of(context, node, newer_than, expected); ++attempt) {
    if (if_unlisted == IfUnlisted::ignore) return {};
    if (attempt == kListAttempts) {
      // If the server or its host has just gone down, natsctl is not going to disconnect anyone.
      auto* executor = TRY(executor_of(context, node));
      if (TRY(executor->facts()).running) expected.add_unlisted(node);
      break;
    }
    TRY(context.pause(kPollInterval));
  }
  if (expected.empty() && expected.unlisted_nodes().empty()) return {};
  return save_record(context.run_directory, expected);
}

// Use only when fewer clients are expected than before, so that keeping the old file is safe.
void try_save_record(const base::fs::path& run_directory,
                     const clients::ExpectedClients& expected) {
  if (const auto saved = save_record(run_directory, expected); !saved)
    base::log::warn("{}", saved.error().what);
}

std::uint64_t max_connection_id(const Connections& clients, std::uint64_t newest) {
  for (const auto& client : clients)
    newest = std::max(newest, client.cid);
  return newest;
}

struct Update {
  Connections closed;
  bool is_complete = false;  // no request has failed
};

// A client on a server that does not respond counts as missing. The closed connections are read
// first, so that none is counted both as open and as closed.
Update update_record(const cluster::Poller& poller,
                     clients::ExpectedClients& expected,
                     const std::string& stopped_node = {}) {
  const auto snapshot = poller.cached();
  const auto servers = responsive_servers(snapshot, stopped_node);
  const auto closed =
      query_servers(servers, [&](const auto& server) { return poller.closed_clients(server); });
  const auto open = query_servers(
      servers, [&](const auto& server) { return list_open_clients(poller, snapshot, server); });
  const auto is_listed = [](const auto& list) { return static_cast<bool>(list); };
  Update update{concat_connections(closed),
                std::ranges::all_of(closed, is_listed) && std::ranges::all_of(open, is_listed)};
  auto all = concat_connections(open);
  append_connections(all, update.closed);
  expected.update(all);
  return update;
}

bool is_newly_rejected(const cluster::Baseline& before, const nats::ConnInfo& closed) {
  return cluster::is_rejected(closed) && std::ranges::none_of(before, [&](const auto& node) {
           return node.second.rejected_instances.contains(cluster::instance_name(closed));
         });
}

// The close reason is the same whether the auth callout service rejected a client or did not
// respond, so the error names both causes.
base::Error auth_rejection_error(const Connections& rejected,
                                 const std::vector<std::string>& auth_callouts) {
  std::set<std::string> names;
  for (const auto& client : rejected)
    names.insert(cluster::instance_name(client));
  base::Error error(base::ErrorCode::refused,
                    "previously connected clients are failing to authenticate: " +
                        base::first_few({names.begin(), names.end()}, kMaxNamedApplications));
  if (!auth_callouts.empty()) {
    error.what += fmt::format(
        "; the auth callout service {} was unavailable or rejected them; check its log, and "
        "restart any clients that have given up",
        base::first_few(auth_callouts, kMaxNamedApplications));
    return error;
  }
  error.what +=
      "; restore their credentials in the config and reload the servers, or update the clients";
  error.risks = {kLockoutRisk};
  return error;
}

// Returns whether every server is monitored and responding, so no connected client is overlooked.
bool sees_all_servers(const Context& context) {
  const auto now = context.poller.cached();
  const auto responds = [&](const plan::Node& node) {
    const auto* sample = now.find(node.name);
    return sample != nullptr && sample->varz;
  };
  return !context.plan.has_unmonitored_servers() &&
         std::ranges::all_of(context.plan.nodes, responds) &&
         std::ranges::all_of(context.plan.excluded_nodes, responds);
}

}  // namespace

Result<clients::ExpectedClients> load_expected_clients(const base::fs::path& run_directory) {
  const auto file = run_directory / kRecordFile;
  if (std::error_code failure; !base::fs::exists(file, failure) && !failure)
    return clients::ExpectedClients();
  auto json = base::Json::parse(TRY(base::read_file(file)));
  if (!json) return std::move(json).error().in(file.string());
  return clients::ExpectedClients::from_json(*json);
}

Result<void> expect_reconnects(const Context& context, const std::string& node) {
  return record_clients_of(context, node);
}

Result<void> expect_reconnects(const Context& context,
                               const Connections& leaving,
                               const Connections& all) {
  using enum clients::ExpectedClients::Requirement;
  auto expected = TRY(load_expected_clients(context.run_directory));
  expected.add(leaving, all, context.clock.wall(), every_instance);
  return save_record(context.run_directory, expected);
}

Result<void> confirm_reconnects(const Context& context, const Connections& clients) {
  auto expected = TRY(load_expected_clients(context.run_directory));
  expected.confirm(clients);
  return save_record(context.run_directory, expected);
}

Connections list_closed_clients(const cluster::Poller& poller) {
  return concat_connections(
      query_servers(responsive_servers(poller.cached()),
                    [&](const auto& server) { return poller.closed_clients(server); }));
}

Result<void> expect_new_clients(const Context& context,
                                const std::string& node,
                                const Connections& clients,
                                std::uint64_t& newest) {
  const auto previous = std::exchange(newest, max_connection_id(clients, newest));
  return newest > previous ? record_clients_of(context, node, previous) : Result<void>();
}

StepResult DrainRecorder::confirm_stop(const std::function<StepResult()>& wait) {
  if (const auto open = context_.poller.clients(node_.name))
    newest_client_ = max_connection_id(*open, 0);
  TRY(expect_reconnects(context_, node_.name));
  TRY(wait ? wait() : context_.run.wait_until_safe_to_stop());
  poll();
  return {};
}

Result<void> DrainRecorder::wait_for_exit(const base::ProcessId& id,
                                          base::nanoseconds limit,
                                          const std::function<bool()>& should_give_up) {
  return actions::wait_for_exit(context_, node_, id, limit, [&] {
    poll();
    return should_give_up && should_give_up();
  });
}

bool DrainRecorder::needs_client_list() {
  const auto now = context_.poller.cached();
  const auto* sample = now.find(node_.name);
  if (!sample || !sample->varz || !playbook::has_many_clients(cluster::total_clients(now)))
    return true;
  const auto accepted = sample->varz->total_connections;
  return std::exchange(accepted_connections_, accepted) != accepted ||
         cluster::client_count(*sample) <= playbook::kMaxIndividualMoves;
}

void DrainRecorder::poll() {
  if (needs_client_list()) {
    const auto open = context_.poller.clients(node_.name);
    if (!open) return accepted_connections_.reset();
    remaining_ = std::ranges::count_if(*open, std::not_fn(cluster::is_leaf_node));
    const auto previous = std::exchange(newest_client_, max_connection_id(*open, newest_client_));
    if (newest_client_ > previous)
      static_cast<void>(record_clients_of(context_, node_.name, previous, IfUnlisted::ignore));
  }
  // Ignore a shorter list: it comes from the new process, which the platform starts immediately.
  auto closed = context_.poller.closed_clients(node_.name);
  if (closed && closed->size() >= closed_.size()) closed_ = *std::move(closed);
}

void DrainRecorder::finish() {
  auto expected = load_expected_clients(context_.run_directory);
  if (!expected || expected->empty()) return;
  expected->remove_finished(closed_);
  update_record(context_.poller, *expected, node_.name);
  try_save_record(context_.run_directory, *expected);
}

Result<void> wait_for_reconnects(const Context& context) {
  auto expected = TRY(load_expected_clients(context.run_directory));
  if (!expected.is_waiting()) return {};

  const auto& policy = context.plan.policy;
  const auto interval =
      playbook::min_listing_interval(cluster::total_clients(context.poller.cached()));
  base::Wait wait{.timeout = kReconnectTimeout, .interval = std::max(kPollInterval, interval)};
  Update update;
  std::string names;
  const auto have_reconnected = [&] {
    update = update_record(context.poller, expected);
    const auto awaited = expected.awaited(policy.accept);
    names = base::first_few(awaited, kMaxNamedApplications);
    wait.progress = "waiting for clients to reconnect: " + names;
    return awaited.empty();
  };
  const bool is_overdue = !TRY(context.wait_until(wait, have_reconnected));
  if (is_overdue && update.is_complete && sees_all_servers(context)) expected.note_lost_instances();

  std::erase_if(update.closed,
                [&](const auto& client) { return !is_newly_rejected(context.before, client); });
  const auto locked_out = expected.find_locked_out(update.closed);
  const bool is_intended = policy.accepts_config_change("authorization");

  // Skip the note if the run is about to stop with a more specific message.
  if (is_overdue && (locked_out.empty() || is_intended) &&
      findings::blocking(expected.reasons_to_pause(), policy.accept).empty()) {
    context.add_note(fmt::format("continuing without {}, which did not reconnect within {}",
                                 names,
                                 base::format_duration(kReconnectTimeout)));
  }

  expected.give_up(is_intended ? locked_out : Connections());
  try_save_record(context.run_directory, expected);
  if (locked_out.empty() || is_intended) return {};
  return auth_rejection_error(locked_out, expected.auth_callouts());
}

StepResult refuse_if_clients_missing(const Context& context) {
  auto expected = TRY(load_expected_clients(context.run_directory));
  if (expected.reasons_to_pause().empty()) return {};
  update_record(context.poller, expected);  // the run may have been resumed after a repair
  try_save_record(context.run_directory, expected);
  return with_evidence(findings::refusal(expected.reasons_to_pause(), context.plan.policy.accept),
                       Evidence::clients_missing);
}

bool may_apply_config_edits(const playbook::Steps& steps, const findings::Findings& found) {
  return playbook::operation_of(steps).applies_config_edits ||
         std::ranges::any_of(found, [](const auto& finding) {
           return finding.id == checks::kConfigEdited.id ||
                  finding.id == checks::kConfigMaybeEdited.id ||
                  finding.id == plan::kConfigChangeRisk;
         });
}

bool are_auth_failures_expected(const Context& context) {
  const auto expected = load_expected_clients(context.run_directory);
  return context.plan.policy.accepts_config_change("authorization") ||
         (expected && !expected->auth_callouts().empty());
}

StepResult refuse_if_release_rejects_clients(const Context& context) {
  if (!context.steps || may_apply_config_edits(*context.steps, *context.found) ||
      are_auth_failures_expected(context))
    return {};
  const auto now = context.poller.fetch(cluster::Freshness::health());
  findings::Findings found;
  for (const auto& [node, before] : context.before) {
    const auto* sample = now.find(node);
    if (!sample || !sample->varz || sample->varz->version == before.version) continue;
    const auto instances = canary::find_locked_out(context.before, now, node).instances;
    if (!instances.empty())
      found.push_back(canary::as_inconclusive(canary::describe_auth_rejection(*sample, instances)));
  }
  return with_evidence(findings::refusal(found, context.plan.policy.accept),
                       Evidence::inconclusive);
}

Result<void> inherit_expected_clients(const std::filesystem::path& previous_run,
                                      const std::filesystem::path& run_directory) {
  auto expected = TRY(load_expected_clients(previous_run));
  expected.keep_only_gone();
  if (expected.empty() && expected.unlisted_nodes().empty()) return {};
  return save_record(run_directory, expected);
}

findings::Findings find_missing_clients(const cluster::Poller& poller,
                                        const std::filesystem::path& run_directory) {
  const auto unknown = [](const std::string& what) {
    return clients::kMissingClients.at(
        "", what, "Verify manually that your applications have reconnected.");
  };
  auto expected = load_expected_clients(run_directory);
  if (!expected)
    return {unknown(
        "Cannot determine which clients should have reconnected: " + expected.error().what + ".")};

  if (!expected->empty()) {
    update_record(poller, *expected);
    try_save_record(run_directory, *expected);
  }
  auto found = expected->findings();
  for (const auto& node : expected->unlisted_nodes())
    found.push_back(unknown(node + " did not list its clients before it was stopped."));
  return found;
}

clients::ExpectedClients::Count count_applications(const std::filesystem::path& run_directory) {
  const auto expected = load_expected_clients(run_directory);
  return expected ? expected->count() : clients::ExpectedClients::Count();
}

}  // namespace actions
