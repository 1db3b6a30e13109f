// SPDX-License-Identifier: Apache-2.0
#include "actions/action_factories.h"
#include "actions/clients/client_drain.h"
#include "actions/clients/reconnects.h"
#include "actions/common/best_effort.h"
#include "actions/common/server.h"
#include "clients/applications.h"
#include "clients/client_balance.h"
#include "clients/pacing.h"
#include "cluster/temp_node_access.h"
#include "playbook/drain_policy.h"
#include "playbook/playbook.h"
#include "rules/behavior.h"

#include <algorithm>
#include <functional>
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

constexpr int kMaxRounds = 30;
// Bounds on the number of consecutive rounds without improvement. One round per server is allowed.
constexpr std::size_t kMinStalledRounds = 3;
constexpr std::size_t kMaxStalledRounds = 8;
// How many more clients may reconnect to the same server than move to another one.
constexpr int kMaxReturnedClients = 2;

// Returns whether the operator has asked for the rebalance itself, rather than for a change.
bool is_rebalance_requested(const Context& context) {
  return !context.steps ||
         std::ranges::count(context.steps->list, playbook::kVerify, &playbook::Step::action) == 0;
}

// Balances one cluster. This is optional, so it stops at the first sign of disruption.
class Rebalance {
 public:
  Rebalance(const Context& context, std::string cluster)
      : context_(context), cluster_(std::move(cluster)) {}

  // Repeats rounds while they improve the balance. The error says why the clients are not balanced.
  Result<void> run() {
    auto load = TRY(count_on_members());
    if (!clients::is_worth_balancing(load) && !is_rebalance_requested(context_)) return {};
    auto previous = load;
    const auto max_stalled = std::clamp(load.size(), kMinStalledRounds, kMaxStalledRounds);
    std::size_t stalled = 0;
    int least_excess = total_excess(load);
    for (int round = 1; total_excess(load) > 0; ++round) {
      TRY(check_can_move_clients());
      if (stalled == max_stalled || round > kMaxRounds)
        return Error(ErrorCode::refused, "further rounds are not improving the balance");
      base::report_progress(fmt::format("round {}: {}", round, clients::describe_load(load)));
      TRY(run_round(load, previous));
      previous = std::exchange(load, TRY(count_on_members()));
      stalled = total_excess(load) < least_excess ? 0 : stalled + 1;
      least_excess = std::min(least_excess, total_excess(load));
    }
    return {};
  }

 private:
  Result<void> check_can_move_clients() const {
    const auto now = context_.poller.cached();
    for (const auto* node : context_.plan.nodes_of_cluster(cluster_)) {
      const auto* sample = now.find(node->name);
      if (sample && sample->varz && !playbook::can_disconnect_clients(sample->varz->version))
        return Error(ErrorCode::refused,
                     rules::with_releases("only {kick-request} can move individual clients"));
    }
    TRY(context_.system());
    return {};
  }

  // Counts the members' clients. First drains the temporary node, which is about to be removed and
  // may receive clients in every round.
  Result<clients::Load> count_on_members() const {
    const auto& temp = context_.plan.temp_node;
    if (temp && context_.temp_node_expected &&
        context_.plan.cluster_of(temp->node.name) == cluster_) {
      const auto clients = clients_to_move(context_.poller, temp->node.name);
      const auto now = context_.poller.cached();
      const auto* sample = now.find(temp->node.name);
      if (clients && !clients->empty() && sample && !cluster::is_access_only(*sample)) {
        const auto drained = drain_server(context_, temp->node, IfNotMoved::retry);
        if (!drained.incomplete_reason.empty())
          return Error(ErrorCode::refused, drained.incomplete_reason).in(temp->node.name);
        TRY(wait_for_reconnects(context_));  // marks its applications as reconnected
      }
    }
    return clients::clients_by_node(context_.poller, context_.plan, cluster_);
  }

  int total_excess(const clients::Load& load) const {
    return clients::total_of(clients::excess(load));
  }

  Result<void> run_round(const clients::Load& load, const clients::Load& previous) {
    const auto closed = list_closed_clients(context_.poller);
    int disconnected = 0;
    for (const auto& [node, count] : clients::excess(load))
      disconnected += TRY(move_from(node, count, load.at(node) > previous.at(node), closed));
    if (disconnected > 0) return {};
    return Error(ErrorCode::refused,
                 "the remaining clients are short-lived or the only subscribers of a subject");
  }

  // Disconnects up to `count` clients and returns how many it disconnected. Libraries try servers
  // in order, with a restarted one last. If the node gained clients in the previous round
  // (`has_arrivals`), those go first, because they need the fewest further moves.
  Result<int> move_from(const std::string& node,
                        int count,
                        bool has_arrivals,
                        const std::vector<nats::ConnInfo>& closed) {
    int disconnected = 0;
    while (disconnected < count) {
      const auto all = TRY(list_connections(context_.poller, cluster::Poller::Subjects::list));
      // Keep the initial list when moving by rate. Otherwise, clients that are still reconnecting
      // would make the rest of their application look unsafe to move.
      if (!expected_ || !mover_.moves_by_rate())
        expected_ = TRY(load_expected_clients(context_.run_directory));
      // Candidates are ordered oldest first.
      auto candidates =
          clients::find_safe_to_disconnect(node, all, closed, *expected_, context_.clock.wall());
      if (has_arrivals) std::ranges::reverse(candidates);
      if (mover_.moves_by_rate()) prefer_known_clients(candidates, count - disconnected);

      const auto batch =
          mover_.choose(clients::quietest_first(std::move(candidates)), all, count - disconnected);
      if (batch.empty()) break;
      TRY(move(node, batch, all));
      disconnected += static_cast<int>(batch.size());
    }
    return disconnected;
  }

  // If enough of the candidates have already reconnected during this run, moves only those.
  void prefer_known_clients(std::vector<nats::ConnInfo>& candidates, int needed) {
    const auto is_known = [&](const auto& client) { return expected_->has_reconnected(client); };
    if (std::ranges::count_if(candidates, is_known) < needed) return;
    std::erase_if(candidates, std::not_fn(is_known));
    mover_.skip_slow_start();
  }

  Result<void> move(const std::string& node,
                    const std::vector<nats::ConnInfo>& batch,
                    const clients::Connections& all) {
    const auto arrivals = TRY(mover_.move_and_record(node, batch, all));
    if (!arrivals.missing.empty()) {
      return Error(ErrorCode::timeout,
                   "some clients have not reconnected yet: " +
                       clients::describe_applications(arrivals.missing));
    }
    returned_clients_ += arrivals.returned - arrivals.moved;
    if (returned_clients_ <= kMaxReturnedClients) return {};
    return Error(ErrorCode::refused,
                 "clients reconnect to the same server, possibly because they have no other URL");
  }

  const Context& context_;
  const std::string cluster_;
  BatchMover mover_{context_};
  std::optional<clients::ExpectedClients> expected_;
  int returned_clients_ = 0;
};

// Rebalancing is best effort, but a moved client that fails to authenticate is real impact and
// fails the step.
Result<void> rebalance_cluster(Context& context, const std::string& cluster) {
  const auto name = context.plan.clusters().size() > 1 ? "Clients of " + cluster : "Clients";
  const auto balance = [&]() -> Result<Failures> {
    auto balanced = Rebalance(context, cluster).run();
    const auto load = clients::clients_by_node(context.poller, context.plan, cluster);
    const auto text = load ? clients::describe_load(*load) : "unknown";
    if (!balanced) return std::move(balanced).error().in(text);
    if (load && clients::total_of(*load) > 0) context.add_note(name + ": " + text);
    return Failures();
  };
  TRY(run_best_effort(context, {.failure = name + " not balanced", .attempt = balance}));
  return wait_for_reconnects(context);
}

Result<void> rebalance_all_clusters(Context& context) {
  if (!is_rebalance_requested(context) && is_behind_service(context, context.plan.nodes.front()))
    return {};
  for (const auto& cluster : context.plan.clusters()) {
    if (context.plan.nodes_of_cluster(cluster).size() > 1 || context.plan.clusters().size() == 1)
      TRY(rebalance_cluster(context, cluster));
  }
  return {};
}

Result<ActionStatus> probe_empty(Context& context) {
  const auto clients = clients_to_move(context.poller, context.step.node);
  return clients && clients->empty() ? ActionStatus::yes : ActionStatus::no;
}

StepResult drain_node(Context& context) {
  const auto* node = TRY(require_step_node(context));
  const auto drained = drain_server(context, *node, IfNotMoved::retry);
  if (drained.obstacle) return *drained.obstacle;
  if (drained.clients > 0) context.add_note(drained.text());
  if (drained.incomplete_reason.empty()) return wait_for_reconnects(context);
  return Error(ErrorCode::refused,
               fmt::format("{}: not fully drained: {}", node->name, drained.incomplete_reason));
}

}  // namespace

Action drain_clients() {
  return {.name = "drain", .probe = probe_empty, .apply = drain_node};
}

Action rebalance_clients() {
  return {.name = "rebalance-clients", .apply = rebalance_all_clusters};
}

}  // namespace actions
