// SPDX-License-Identifier: Apache-2.0
#include "actions/action_factories.h"
#include "actions/common/client_drain.h"
#include "actions/common/reconnects.h"
#include "actions/common/server.h"
#include "base/text.h"
#include "clients/client_balance.h"
#include "playbook/forecast.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

// drain and rebalance: move clients while all servers keep running. Servers are not changed, so a
// failure requires no recovery.
//
// A single round is not sufficient: a closed client may reconnect to any other server, including
// the one with the most clients (90 clients at 61/29/0 moved to 43/40/8, 39/36/16, 34/35/22,
// 33/34/24).
namespace actions {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;
using playbook::max_over_mean_of;

constexpr int kMaxRounds = 30;
// Consecutive rounds without an improvement: one per server that a client may visit, within limits.
constexpr std::size_t kMinStalledRounds = 3;
constexpr std::size_t kMaxStalledRounds = 8;
// For the clients of a round to reconnect.
constexpr base::nanoseconds kSettleTimeout = std::chrono::seconds(10);
constexpr base::nanoseconds kPollInterval = std::chrono::milliseconds(250);

// Libraries try their servers in turn, a restarted one last. So if the node `has_arrivals` from the
// previous round, these are the clients that need the fewest further moves.
Result<void> close_excess(const Context& context,
                          const std::string& node,
                          int count,
                          bool has_arrivals) {
  int batch = std::max(1, count / 2);
  while (count > 0) {
    auto clients = TRY(clients::movable_clients(context.poller, node));  // the oldest first
    if (has_arrivals) std::reverse(clients.begin(), clients.end());
    clients = clients::quietest_first(std::move(clients));
    if (clients.empty()) return {};
    const auto closed = TRY(close_batch(context, node, clients, std::min(batch, count)));
    count -= std::max(closed.closed, 1);
    batch = closed.next;
  }
  return {};
}

// Waits until the number of clients is as before, or for kSettleTimeout. Returns the load.
Result<clients::Load> wait_for_reconnected_clients(const Context& context,
                                                   const std::string& cluster,
                                                   int total) {
  Result<clients::Load> load = clients::Load();
  const auto are_back = [&] {
    load = clients::clients_by_node(context.poller, context.plan, cluster);
    return load && clients::summarize_load(*load).total >= total;
  };
  TRY(context.wait_until({"waiting for clients to reconnect", kSettleTimeout, kPollInterval},
                         are_back));
  return load;
}

// Runs one round and returns the new load.
Result<clients::Load> run_round(const Context& context,
                                const std::string& cluster,
                                const clients::Load& load,
                                const clients::Load& previous) {
  for (const auto& [node, count] : clients::excess(load, max_over_mean_of(context.step))) {
    if (auto drained = close_excess(context, node, count, load.at(node) > previous.at(node));
        !drained)
      return base::Error(drained.error()).in(node);
  }
  return wait_for_reconnected_clients(context, cluster, clients::summarize_load(load).total);
}

// Repeats rounds while they improve the balance. Sets `reason` to the reason for stopping; empty if
// the clients are balanced.
Result<clients::Load> run_rounds(const Context& context,
                                 const std::string& cluster,
                                 std::string& reason) {
  const double max_ratio = max_over_mean_of(context.step);
  auto load = TRY(clients::clients_by_node(context.poller, context.plan, cluster));
  auto previous = load;
  const auto max_stalled = std::clamp(load.size(), kMinStalledRounds, kMaxStalledRounds);
  std::size_t stalled = 0;
  int least_excess = clients::summarize_load(clients::excess(load, max_ratio)).total;
  for (int round = 1;; ++round) {
    reason = clients::imbalance_reason(load, max_ratio);
    if (clients::summarize_load(load).max_over_mean() <= max_ratio || !reason.empty()) return load;
    reason = stalled == max_stalled
                 ? fmt::format(
                       "no improvement in {} rounds: disconnected clients may reconnect to the "
                       "busiest server again, for example if they know only that one",
                       stalled)
                 : fmt::format("not balanced after {} rounds", kMaxRounds);
    if (stalled == max_stalled || round > kMaxRounds) return load;
    context.report_progress(fmt::format("round {}: {}", round, clients::describe_load(load)));
    auto next = TRY(run_round(context, cluster, load, previous));
    previous = std::exchange(load, std::move(next));
    const int left = clients::summarize_load(clients::excess(load, max_ratio)).total;
    stalled = left < least_excess ? 0 : stalled + 1;
    least_excess = std::min(least_excess, left);
  }
}

Result<ActionStatus> probe_balanced(Context& context) {
  for (const auto& cluster : context.plan.clusters()) {
    const auto load = clients::clients_by_node(context.poller, context.plan, cluster);
    if (!load || clients::summarize_load(*load).max_over_mean() > max_over_mean_of(context.step))
      return ActionStatus::no;
  }
  return ActionStatus::yes;
}

// An unbalanced cluster does not fail the upgrade; the reason is added as a note.
Result<void> rebalance_cluster(Context& context, const std::string& cluster) {
  std::string reason;
  const auto load = context.poller.system()
                        ? run_rounds(context, cluster, reason)
                        : Result<clients::Load>(Error(
                              ErrorCode::not_found, "natsctl has no access to the system account"));
  if (!load && load.error().code == ErrorCode::canceled) return load.error();
  const auto of = context.plan.clusters().size() > 1 ? " of " + cluster : std::string();
  if (!load) {
    context.add_note(fmt::format("clients{} not balanced: {}", of, load.error().what));
  } else if (reason.empty()) {
    context.add_note(fmt::format("clients{}: {}", of, clients::describe_load(*load)));
  } else {
    context.add_note(
        fmt::format("clients{} not balanced, {}: {}", of, clients::describe_load(*load), reason));
  }
  return {};
}

Result<void> rebalance_all_clusters(Context& context) {
  if (context.poller.system()) TRY(expect_reconnects(context, ""));
  for (const auto& cluster : context.plan.clusters()) {
    if (context.plan.nodes_of_cluster(cluster).size() > 1 || context.plan.clusters().size() == 1)
      TRY(rebalance_cluster(context, cluster));
  }
  return wait_for_reconnects(context);
}

Result<ActionStatus> probe_empty(Context& context) {
  const auto clients = clients_to_move(context.poller, context.step.node);
  return clients && clients->empty() ? ActionStatus::yes : ActionStatus::no;
}

Result<void> drain_node(Context& context) {
  const auto* node = TRY(node_of(context));
  const auto drained = drain_server(context, *node);
  if (drained.clients > 0) context.add_note(drained.text());
  if (drained.incomplete_reason.empty()) return wait_for_reconnects(context);
  return Error(ErrorCode::refused,
               fmt::format("{}: not fully drained: {}", node->name, drained.incomplete_reason));
}

}  // namespace

Action drain_clients() {
  return {
      .name = "drain",
      .probe = probe_empty,
      .apply = drain_node,
      .manual_commands = [](const plan::Plan&, const playbook::Step& step) {
        return std::vector<std::string>{fmt::format(
            "nats --context $SYSTEM server request kick CID ID   # each client of {}", step.node)};
      }};
}

Action rebalance_clients() {
  return {.name = "rebalance-clients",
          .probe = probe_balanced,
          .apply = rebalance_all_clusters,
          .manual_commands = [](const plan::Plan&, const playbook::Step&) {
            return std::vector<std::string>{
                "nats --context $SYSTEM server cluster balance   # more than once"};
          }};
}

}  // namespace actions
