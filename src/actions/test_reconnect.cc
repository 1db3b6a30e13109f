// SPDX-License-Identifier: Apache-2.0
#include "actions/action_factories.h"
#include "actions/clients/client_drain.h"
#include "clients/applications.h"
#include "cluster/client_library.h"

#include <algorithm>

#include <fmt/core.h>

// test-reconnect: disconnects one connection of an application, and reports when and where it
// reconnects. The verdict is the step's result: a bad one does not fail the run.
namespace actions {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

constexpr auto kReconnectPollInterval = std::chrono::milliseconds(100);
// Libraries try the next server at once, and wait 2 s only when they have tried all that they know.
constexpr auto kSlowReconnect = std::chrono::seconds(1);
constexpr auto kDefaultReconnectTimeout = std::chrono::seconds(30);
constexpr auto kDefaultTestInterval = std::chrono::seconds(1);
// Behind a load balancer, a client may return to the same server by chance.
constexpr int kMaxReconnectTests = 4;

struct Reconnect {
  clients::Connection connection;
  base::nanoseconds absent_for;  // at least
};

class ReconnectTest {
 public:
  explicit ReconnectTest(const Context& context)
      : context_(context), timeout_(duration_argument("timeout", kDefaultReconnectTimeout)) {}

  Result<ReconnectVerdict> run() const {
    auto connection = TRY(choose_connection());
    const auto from = connection.node;
    const auto client = cluster::instance_name(connection.client);
    for (int test = 0; test < kMaxReconnectTests; ++test) {
      TRY(context_.pause(duration_argument("interval", kDefaultTestInterval)));
      const auto reconnect = TRY(disconnect_and_follow(connection));
      if (!reconnect) {
        return ReconnectVerdict{"no-reconnect",
                                fmt::format("{} did not reconnect and resubscribe within {}",
                                            client,
                                            base::format_duration(timeout_))};
      }

      connection = reconnect->connection;
      if (connection.node == from && has_alternative(from)) continue;
      const auto way = fmt::format("from {} to {}", from, connection.node);
      if (reconnect->absent_for < kSlowReconnect) return ReconnectVerdict{"ok", way};
      return ReconnectVerdict{
          "slow",
          fmt::format(
              "{} in {:.1f}s", way, std::chrono::duration<double>(reconnect->absent_for).count())};
    }
    return ReconnectVerdict{
        "same-server",
        fmt::format("{} reconnected to {} {} times", client, from, kMaxReconnectTests)};
  }

 private:
  base::nanoseconds duration_argument(const std::string& name, base::nanoseconds otherwise) const {
    const auto duration = base::parse_duration(context_.step.argument(name));
    return duration ? *duration : otherwise;
  }

  bool has_alternative(const std::string& node) const {
    return context_.plan.nodes_of_cluster(context_.plan.cluster_of(node)).size() > 1;
  }

  // Returns the oldest connection on a member: a young one may be about to close anyway.
  Result<clients::Connection> choose_connection() const {
    std::optional<clients::Connection> oldest;
    const auto library = context_.step.argument("library");
    const auto applications = TRY(clients::list_applications(context_.poller, context_.plan));
    for (const auto& [application, connections] : applications) {
      if (application.name != context_.step.argument("application")) continue;
      if (!library.empty() && application.library != library) continue;
      for (const auto& connection : connections) {
        if (!context_.plan.is_member(connection.node)) continue;
        if (!oldest || connection.client.start < oldest->client.start) oldest = connection;
      }
    }
    if (!oldest)
      return Error(ErrorCode::not_found, "the application is not connected to a cluster member");
    return *oldest;
  }

  // Fetches the connections that cannot be distinguished from this client after a reconnect.
  Result<std::vector<clients::Connection>> connections_like(const nats::ConnInfo& client) const {
    const auto applications = TRY(clients::list_applications(context_.poller, context_.plan));
    const auto is_alike = [&](const clients::Connection& other) {
      return other.client.name == client.name &&
             clients::application_of(other.client) == clients::application_of(client) &&
             (client.subscriptions == 0 || other.client.subscriptions > 0);
    };
    clients::Connections connections;
    for (const auto& [application, candidates] : applications)
      std::ranges::copy_if(candidates, std::back_inserter(connections), is_alike);
    return connections;
  }

  static bool contains(const std::vector<clients::Connection>& connections,
                       const clients::Connection& connection) {
    return std::any_of(
        connections.begin(), connections.end(), [&](const clients::Connection& other) {
          return other.node == connection.node && other.client.cid == connection.client.cid;
        });
  }

  // Returns nothing if the client does not reconnect in time.
  Result<std::optional<Reconnect>> disconnect_and_follow(
      const clients::Connection& connection) const {
    const auto before = TRY(connections_like(connection.client));
    if (!contains(before, connection))
      return Error(ErrorCode::not_found, "the connection closed before the test");
    TRY(disconnect(context_, connection.node, {connection.client}));

    const auto start = context_.clock.now();
    base::nanoseconds absent_for{};
    std::optional<Reconnect> reconnect;
    const auto is_decided = [&]() -> Result<bool> {
      const auto polled = context_.clock.now();
      const auto now = TRY(connections_like(connection.client));
      const auto added = std::find_if(
          now.begin(), now.end(), [&](const auto& other) { return !contains(before, other); });
      if (added != now.end() && now.size() >= before.size()) reconnect = {*added, absent_for};
      absent_for = polled - start;
      return reconnect || absent_for >= timeout_;
    };

    // The timeout is checked against the start of each poll, so a slow poll cannot fail the test.
    TRY(context_.wait_until(
        {.progress = "waiting for " + context_.step.argument("application") + " to reconnect",
         .interval = kReconnectPollInterval},
        is_decided));

    if (reconnect) return reconnect;
    if (context_.plan.has_unmonitored_servers())
      return Error(ErrorCode::not_found, "the client may be on a server that the plan excludes");
    return std::optional<Reconnect>();
  }

  const Context& context_;
  const base::nanoseconds timeout_;
};

Result<void> run_reconnect_test(Context& context) {
  const auto tested = ReconnectTest(context).run();
  if (!tested && tested.error().code == ErrorCode::canceled) return tested.error();
  const auto verdict = tested ? *tested : ReconnectVerdict{"not-tested", tested.error().what};
  context.add_note(fmt::format("{}: {}", verdict.result, verdict.detail));
  context.verdict = verdict;
  return {};
}

}  // namespace

Action test_reconnect() {
  return {.name = "test-reconnect", .apply = run_reconnect_test};
}

}  // namespace actions
