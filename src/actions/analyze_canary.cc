// SPDX-License-Identifier: Apache-2.0

// analyze-canary: sends real traffic to the canaries (the servers that are already updated), and
// stops the run on a regression (canary/analysis.h).
//
// A playbook runs this step twice per node. After the restart, it makes the server the leader of a
// few active streams. Before the restart, it observes the clients and leaders that have just moved
// away. For the last node, all of those are on canaries while one old server is still running.
#include "actions/action_factories.h"
#include "actions/common/client_drain.h"
#include "actions/common/meta_leader.h"
#include "actions/common/reconnects.h"
#include "actions/common/replicas.h"
#include "base/contains.h"
#include "base/first_few.h"
#include "canary/observer.h"
#include "cluster/client_library.h"
#include "cluster/restart_risks.h"
#include "playbook/operation_type.h"

#include <algorithm>

#include <fmt/format.h>

namespace actions {

namespace {

using base::Result;

const findings::Kind kNotExercised(
    {.id = "not-exercised",
     .severity = findings::Severity::note,
     .why = "natsctl could not compare how these clients, streams or requests behave on updated "
            "and old servers.",
     .explanation =
         "Before the last old server restarts, every application and every kind of leaf node "
         "should have connected to an updated server, and an updated server should have led every "
         "active stream. natsctl avoids extra disconnects for this test and does not wait for "
         "infrequent requests, so some may go untested. Check those yourself after the run."});

// The total time that a healthy run may wait for requests. Half is reserved for the last old
// server. Time spent on reconnects is deducted, but a reconnect is never cut short.
constexpr base::nanoseconds kMaxHealthyWait = std::chrono::seconds(4);
constexpr base::nanoseconds kMaxWaitAfterError = std::chrono::seconds(5);
// A leaf node tries one server every second or two.
constexpr base::nanoseconds kMaxLeafReconnect = std::chrono::seconds(15);
constexpr std::size_t kMaxEarlyMoves = 5;  // more would overload the first canary
constexpr int kMaxTestedApplications = 20;
constexpr std::size_t kMaxTestedLeafs = 20;
constexpr std::size_t kMaxUntestedNames = 5;

class CanaryStep {
 public:
  explicit CanaryStep(Context& context)
      : context_(context), observer_(*context.canary), analysis_(observer_.analysis) {}

  Result<void> run() {
    update();
    if (!analysis_.has_canary()) return {};
    const bool is_last_chance = analysis_.old_servers() == std::set{context_.step.node};
    if (restarts_servers()) TRY(lead_streams(is_last_chance));
    if (is_last_chance) {
      TRY(reconnect_leaf_nodes());
      TRY(reconnect_applications());
    }
    TRY(wait_for_requests(is_last_chance ? kMaxHealthyWait : kMaxHealthyWait / 2));
    TRY(check_failures());
    if (is_last_chance) report_untested();
    return {};
  }

 private:
  bool restarts_servers() const {
    return playbook::has_effect(*context_.steps, playbook::Effect::restarts_server);
  }

  void update() {
    if (analysis_.has_canary()) {
      const bool needs_jetstream =
          !analysis_.untested_streams().empty() || !analysis_.failures().empty();
      context_.poller.fetch(needs_jetstream ? cluster::Freshness::paced(context_.poller.latest())
                                            : cluster::Freshness::health());
    }
    const bool keeps_release =
        playbook::release_change_of(*context_.steps) == playbook::ReleaseChange::none;
    observer_.update(context_.before, keeps_release ? "" : context_.plan.release.version);
    if (const auto all = list_connections(context_.poller, cluster::Poller::Subjects::list))
      analysis_.add_connections(*all);
  }

  Result<void> wait_while(const std::string& progress,
                          base::nanoseconds timeout,
                          const std::function<bool()>& condition) {
    if (timeout <= base::nanoseconds() || !condition()) return {};
    TRY(context_.wait_until({progress, timeout, std::chrono::milliseconds(250)}, [&] {
      update();
      return !condition();
    }));
    return {};
  }

  // Some pairs of releases need the leader of a work queue on one side; see lead_work_queues.cc.
  bool is_movable(const cluster::RaftGroupView& group, const cluster::Snapshot& now) const {
    return group.leader() && !cluster::needs_upgraded_leader(context_.plan, group, now);
  }

  // Returns a server with a replica of the group on that side; empty if there is none.
  std::string find_replica(const cluster::RaftGroupView& group, bool on_canary) const {
    const auto at = std::ranges::find_if(group.replicas, [&](const auto& replica) {
      return analysis_.is_canary(replica.node) == on_canary;
    });
    return at == group.replicas.end() ? "" : at->node;
  }

  // A canary does not restart again, so each of these moves replaces a later one. Before 2.11 a request cannot name the
  // next leader, which is certain to be a canary only when the last old server steps down.
  Result<void> lead_streams(bool is_last_chance) {
    const auto now = context_.poller.latest();
    const auto groups = cluster::raft_groups(now);
    cluster::LeaderMoves moves;
    for (const auto& key : analysis_.untested_streams()) {
      const auto group = groups.find(key);
      if (group == groups.end() || !is_movable(group->second, now)) continue;
      const bool can_choose = cluster::supports_placement(now, group->second.leader()->node);
      const auto canary = find_replica(group->second, true);
      // step-down has just asked the others, and the sample may not show that yet.
      const bool is_due = is_last_chance ? !can_choose
                                         : can_choose && analysis_.is_canary(context_.step.node) &&
                                               moves.size() < kMaxEarlyMoves;
      if (is_due && !canary.empty()) moves[key] = can_choose ? canary : "";
    }
    const auto requested = request_step_downs(context_, groups, moves);
    if (!requested || *requested == 0) return base::check_canceled();
    const auto started = context_.clock.now();
    context_.poller.fetch();
    TRY(wait_while(
        "waiting for an updated server to lead the active streams", std::chrono::seconds(1), [&] {
          return std::ranges::any_of(analysis_.untested_streams(),
                                     [&](const auto& key) { return moves.contains(key); });
        }));
    observer_.time_waited += context_.clock.now() - started;
    return {};
  }

  // A drain leaves leaf nodes to the restart, after which they could not return to an old server.
  Result<void> reconnect_leaf_nodes() {
    const auto& node = context_.step.node;
    const auto now = context_.poller.latest();
    const auto* sample = now.find(node);
    if (!sample || !sample->leafz) return {};
    auto untested = analysis_.untested_clients();
    std::vector<nats::ConnInfo> leafs;
    for (const auto& leaf : sample->leafz->leafs) {
      if (leaf.id != 0 && leafs.size() < kMaxTestedLeafs &&
          untested.erase(canary::kind_of(leaf)) > 0)
        leafs.push_back({.cid = leaf.id});
    }
    if (leafs.empty()) return {};
    TRY(expect_reconnects(context_, node));
    const auto started = context_.clock.now();
    if (!disconnect(context_, node, leafs)) return base::check_canceled();
    update();
    TRY(wait_while("waiting for leaf nodes to reconnect", kMaxLeafReconnect, [&] {
      return count_leafs(context_.poller.latest()) < count_leafs(now);
    }));
    observer_.time_waited += context_.clock.now() - started;
    return {};
  }

  // Clients that choose their next server at random would move only in lame duck mode. Most of these disconnects replace that one.
  Result<void> reconnect_applications() {
    const auto& node = *context_.plan.find(context_.step.node);
    const auto all = list_connections(context_.poller, cluster::Poller::Subjects::list);
    if (!all || !context_.plan.policy.drain.adaptive || are_auth_failures_expected(context_))
      return {};
    auto untested = analysis_.untested_clients();
    std::vector<nats::ConnInfo> candidates;
    for (const auto& [server, client] : *all) {
      if (server == node.name && cluster::shuffles_servers(client) &&
          untested.erase(cluster::application_name(client)) > 0)
        candidates.push_back(client);
    }
    if (candidates.empty()) return {};
    TRY(expect_reconnects(context_, node.name));
    const auto started = context_.clock.now();
    static_cast<void>(BatchMover(context_).move(
        node.name, clients::choose_batch(candidates, *all, kMaxTestedApplications), *all));
    observer_.time_waited += context_.clock.now() - started;
    update();
    return base::check_canceled();
  }

  static std::size_t count_leafs(const cluster::Snapshot& now) {
    std::size_t count = 0;
    for (const auto& [node, sample] : now.nodes)
      count += sample.leafz ? sample.leafz->leafs.size() : 0;
    return count;
  }

  Result<void> wait_for_requests(base::nanoseconds budget) {
    // A resumed run has forgotten the requests for which it had stopped.
    const bool has_failed_before =
        !findings::blocking(findings::with_id(*context_.found, canary::kRegression.id),
                            context_.plan.policy.accept)
             .empty();
    const auto started = context_.clock.now();
    TRY(wait_while("waiting for applications to use an updated server",
                   budget - observer_.time_waited,
                   [&] { return has_failed_before || analysis_.expects_requests(); }));
    observer_.time_waited += context_.clock.now() - started;
    return wait_while("a JetStream request failed on an updated server; waiting for a retry",
                      kMaxWaitAfterError,
                      [&] { return analysis_.has_new_errors(); });
  }

  // Omits what the operator has accepted, under this or another name.
  std::vector<canary::Failure> open_failures() const {
    const auto& policy = context_.plan.policy;
    auto failures = analysis_.failures();
    std::erase_if(failures, [&](const canary::Failure& failure) {
      if (!findings::blocks(failure.finding, policy.accept)) return true;
      if (failure.finding.id == canary::kLoginRejected.id)
        return are_auth_failures_expected(context_);
      return failure.stream.empty() && policy.accept.mentions("permission-revoked");
    });
    return failures;
  }

  Result<Failures> return_leaders(const std::vector<canary::Failure>& failures) {
    const auto now = context_.poller.latest();
    cluster::LeaderMoves moves;
    for (const auto& [key, group] : cluster::raft_groups(now)) {
      const bool is_affected =
          std::ranges::count(
              failures, cluster::path_of(group.stream_key()), &canary::Failure::stream) > 0;
      const auto old = find_replica(group, false);
      if (is_affected && !old.empty() && is_movable(group, now) &&
          analysis_.is_canary(group.leader()->node))
        moves[key] = old;
    }
    if (std::ranges::any_of(failures, &canary::Failure::involves_meta_leader))
      TRY(move_meta_leader_to(context_, analysis_.old_servers()));
    return transfer_leaders(context_, moves, std::chrono::seconds(10));
  }

  // A client may need several attempts to pick an old server.
  void reconnect_subscribers(const std::vector<canary::Failure>& failures) {
    constexpr std::size_t kMaxReconnects = 5;
    for (const auto& failure : failures) {
      if (failure.client && !failure.is_regression && !analysis_.old_servers().empty() &&
          reconnected_.size() < kMaxReconnects && reconnected_.insert(failure.client->id()).second)
        static_cast<void>(disconnect(context_, failure.client->node, {failure.client->client}));
    }
  }

  Result<void> check_failures() {
    const auto suspects = open_failures();
    if (suspects.empty()) return {};
    TRY(run_best_effort(context_,
                        {.failure = "could not move leaders back to an old server",
                         .attempt = [&] { return return_leaders(suspects); }}));
    TRY(wait_while("checking whether the old servers have the same problem: " +
                       suspects.front().finding.subject,
                   kMaxWaitAfterError,
                   [&] {
                     const auto failures = open_failures();
                     reconnect_subscribers(failures);
                     return !failures.empty();
                   }));
    for (const auto& failure : open_failures()) {
      // A stream that stays silent has only lost its publishers.
      if (!failure.is_regression && failure.finding.subject != failure.stream)
        context_.record_findings(
            {kNotExercised.at(failure.finding.subject,
                              "Not confirmed on an old server: " + failure.finding.subject + ": " +
                                  failure.finding.what)});
    }
    analysis_.dismiss_unconfirmed();
    findings::Findings regressions;
    for (const auto& failure : open_failures())
      regressions.push_back(failure.finding);
    context_.record_findings(regressions);
    return findings::refusal(regressions, context_.plan.policy.accept);
  }

  void report_untested() const {
    std::vector<std::string> names(analysis_.untested_clients().begin(),
                                   analysis_.untested_clients().end());
    for (const auto& key : analysis_.untested_streams())
      names.push_back("stream " + cluster::path_of(key));
    std::ranges::copy(analysis_.untested_requests(), std::back_inserter(names));
    for (const auto& account : observer_.unobserved_accounts())
      names.push_back("the JetStream API in account " + account);
    if (names.empty()) return;
    context_.record_findings(
        {kNotExercised.at("",
                          fmt::format("Not covered by canary analysis: {}.",
                                      base::first_few(names, kMaxUntestedNames)),
                          "Verify manually after the run.")});
  }

  Context& context_;
  canary::Observer& observer_;
  canary::Analysis& analysis_;
  std::set<std::pair<std::string, std::uint64_t>> reconnected_;
};

}  // namespace

Action analyze_canary() {
  return {.name = playbook::kAnalyzeCanary, .apply = [](Context& context) {
            return context.canary == nullptr || context.step.is_undo() ? Result<void>()
                                                                       : CanaryStep(context).run();
          }};
}

}  // namespace actions
