// SPDX-License-Identifier: Apache-2.0
#include "actions/clients/canary_clients.h"

#include "actions/clients/client_drain.h"
#include "actions/clients/reconnects.h"
#include "base/first_few.h"
#include "clients/client_balance.h"
#include "playbook/drain_policy.h"
#include "rules/behavior.h"

#include <algorithm>
#include <map>
#include <set>

#include <fmt/format.h>

namespace actions {

namespace {

constexpr int kMaxCanaryShare = 5;
constexpr std::size_t kMaxNamedOnCanary = 5;
// An application is left alone after this many rounds without a new connection on the canary, plus one
// for each server. nats.js tries the same server first, and other libraries try the restarted one last.
constexpr int kSpareCanaryRounds = 3;
// The same for rounds in which a client came back to the server that it had left.
constexpr int kMaxCanaryReturns = 3;

class CanaryClients {
 public:
  explicit CanaryClients(Context& context)
      : context_(context),
        canary_(context.step.node),
        servers_(static_cast<int>(
            context.plan.nodes_of_cluster(context.plan.cluster_of(canary_)).size())) {}

  // The error says why the applications without an obstacle of their own were not moved.
  base::Result<void> run() {
    TRY(list());
    while (std::ranges::any_of(shares_, [&](auto& one) { return shortfall(one.second) > 0; })) {
      if (!context_.plan.policy.drain.adaptive)
        return base::Error(base::ErrorCode::refused, "policy.drain.adaptive is off");
      TRY(context_.system());
      base::report_progress("moving clients to " + canary_);
      TRY(run_round());
    }
    return {};
  }

  bool has_disconnected() const { return has_disconnected_; }

  void add_notes(const std::string& common_obstacle) const {
    std::vector<std::string> arrived;
    std::map<std::string, std::vector<std::string>> absent;  // by obstacle
    for (const auto& [name, share] : shares_) {
      if (share.on_canary > 0)
        arrived.push_back(fmt::format("{} ({} of {})", name, share.on_canary, share.total));
      else if (share.total > 0)
        absent[share.obstacle.empty() ? common_obstacle : share.obstacle].push_back(name);
    }
    if (!arrived.empty())
      context_.add_note(canary_ + " serves " + base::first_few(arrived, kMaxNamedOnCanary));
    for (const auto& [obstacle, names] : absent) {
      context_.add_note(fmt::format("{} has no client of {}: {}",
                                    canary_,
                                    base::first_few(names, kMaxNamedOnCanary),
                                    obstacle));
    }
    if (shares_.empty() && !common_obstacle.empty())
      context_.add_note(fmt::format("no client was moved to {}: {}", canary_, common_obstacle));
  }

 private:
  struct Share {
    int total = 0;  // connections in the canary's cluster
    int on_canary = 0;
    int futile_rounds = 0;
    int returns = 0;
    std::string obstacle = {};  // set once natsctl gives up
  };

  int shortfall(const Share& share) const {
    if (!share.obstacle.empty() || share.total == 0) return 0;
    return std::clamp(share.total / servers_, 1, kMaxCanaryShare) - share.on_canary;
  }

  bool is_nearby(const std::string& node) const {
    return context_.plan.cluster_of(node) == context_.plan.cluster_of(canary_);
  }

  std::string name_of(const nats::ConnInfo& client) const {
    return clients::application_of(client, fleets_).name;
  }

  // Applications that connect later have chosen their server with the canary running.
  base::Result<void> list() {
    all_ = TRY(list_connections(context_.poller, cluster::Poller::Subjects::list));
    const bool is_first = shares_.empty();
    if (is_first) fleets_.detect(clients::without_nodes(all_));
    for (auto& [name, share] : shares_)
      share.total = share.on_canary = 0;
    for (const auto& [node, client] : all_) {
      if (!clients::is_application(client) || !is_nearby(node)) continue;
      const auto name = name_of(client);
      if (!is_first && !shares_.contains(name)) continue;
      auto& share = shares_[name];
      ++share.total;
      if (node == canary_) ++share.on_canary;
    }
    return {};
  }

  // Returns the clients to disconnect in this round by server, and gives up on applications that have
  // none. The newest connections go first, because those of the last round are closer to the canary.
  base::Result<std::map<std::string, std::vector<nats::ConnInfo>>> choose_clients() {
    const auto now = context_.poller.cached();
    const auto closed = list_closed_clients(context_.poller);
    const auto expected = TRY(load_expected_clients(context_.run_directory));
    clients::Connections movable;
    bool has_old_server = false;
    for (const auto& [node, sample] : now.nodes) {
      if (node == canary_ || !sample.varz || !is_nearby(node)) continue;
      if (!playbook::can_disconnect_clients(sample.varz->version)) {
        has_old_server = true;
        continue;
      }
      for (auto& client :
           clients::find_safe_to_disconnect(node, all_, closed, expected, context_.clock.wall()))
        movable.push_back({node, std::move(client)});
    }
    std::ranges::stable_sort(movable, std::greater(), [](auto& one) { return one.client.start; });

    std::map<std::string, std::vector<nats::ConnInfo>> chosen;
    std::map<std::string, int> counts;
    for (auto& [node, client] : movable) {
      const auto share = shares_.find(name_of(client));
      if (share != shares_.end() && counts[share->first]++ < shortfall(share->second))
        chosen[node].push_back(std::move(client));
    }
    for (auto& [name, share] : shares_) {
      if (shortfall(share) <= 0 || counts.contains(name)) continue;
      share.obstacle = has_old_server
                           ? rules::with_releases("only {kick-request} can move individual clients")
                           : "natsctl does not move the only subscriber of a subject, "
                             "a short-lived client or an MQTT client";
    }
    return chosen;
  }

  base::Result<void> run_round() {
    const auto before = shares_;
    std::set<std::string> moved;
    std::set<std::string> returned;
    auto chosen = TRY(choose_clients());
    for (auto& [node, waiting] : chosen) {
      while (!waiting.empty()) {
        const auto batch = mover_.choose(waiting, all_, static_cast<int>(waiting.size()));
        if (batch.empty())
          return base::Error(base::ErrorCode::refused, "no client is safe to move");
        returned.merge(TRY(move(node, batch)));
        for (const auto& client : batch) {
          moved.insert(name_of(client));
          std::erase_if(waiting, [&](const auto& other) { return other.cid == client.cid; });
        }
      }
    }

    for (const auto& name : moved) {
      auto& share = shares_.at(name);
      if (share.on_canary > before.at(name).on_canary) continue;
      if (returned.contains(name) && ++share.returns >= max_returns())
        share.obstacle = "its clients return to the server that they left";
      else if (++share.futile_rounds >= servers_ + kSpareCanaryRounds)
        share.obstacle = "its clients reconnect to other servers";
    }
    return {};
  }

  // A Service sends a client back by chance.
  int max_returns() const {
    return is_behind_service(context_, *context_.plan.find(canary_)) ? servers_ + kSpareCanaryRounds
                                                                     : kMaxCanaryReturns;
  }

  // Returns the applications that have a new connection to `node` afterwards.
  base::Result<std::set<std::string>> move(const std::string& node,
                                           const std::vector<nats::ConnInfo>& batch) {
    std::uint64_t newest = 0;
    for (const auto& connection : all_) {
      if (connection.node == node) newest = std::max(newest, connection.client.cid);
    }
    has_disconnected_ = true;
    const auto arrivals = TRY(mover_.move_and_record(node, batch, all_));
    TRY(list());
    if (!arrivals.missing.empty()) {
      const auto cause = "natsctl stopped moving clients, because " +
                         clients::describe_applications(arrivals.missing) +
                         " did not reconnect in time";
      // Keeps the application in the notes even if that was its only connection.
      for (const auto& client : arrivals.missing)
        ++shares_.at(name_of(client)).total;
      return base::Error(base::ErrorCode::timeout, cause);
    }

    std::set<std::string> returned;
    for (const auto& [server, client] : all_) {
      if (server == node && client.cid > newest) returned.insert(name_of(client));
    }
    return returned;
  }

  Context& context_;
  const std::string canary_;
  const int servers_;  // in the canary's cluster
  BatchMover mover_{context_};
  clients::Fleets fleets_;
  clients::Connections all_;
  std::map<std::string, Share> shares_;  // by application
  bool has_disconnected_ = false;
};

}  // namespace

base::Result<void> move_clients_to_canary(Context& context) {
  CanaryClients move(context);
  auto done = move.run();
  if (!done && done.error().code == base::ErrorCode::canceled) return done;
  move.add_notes(done ? "" : done.error().what);
  return move.has_disconnected() ? wait_for_reconnects(context) : base::Result<void>();
}

}  // namespace actions
