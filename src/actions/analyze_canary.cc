// SPDX-License-Identifier: Apache-2.0

// analyze-canary: sends real traffic to the canaries (the servers that are already updated), and
// confirms or rules out suspected regressions (canary/analysis.h).
//
// A playbook runs this step twice per node. Before the restart, it observes the clients and leaders
// that have just moved away. After the restart, it makes the server the leader of a few active
// streams. Just before the last restart, all traffic is on canaries while one old server is still
// available for comparison. Before an approval or a soak, the server also gets clients.
#include "actions/action_factories.h"
#include "actions/clients/canary_clients.h"
#include "actions/clients/client_drain.h"
#include "actions/clients/reconnects.h"
#include "actions/jetstream/meta_leader.h"
#include "actions/jetstream/replicas.h"
#include "base/log.h"
#include "base/redact.h"
#include "canary/observer.h"
#include "cluster/client_library.h"
#include "cluster/restart_risks.h"
#include "cluster/snapshot_summary.h"
#include "playbook/drain_policy.h"
#include "playbook/operation_type.h"

#include <algorithm>

#include <fmt/format.h>

namespace actions {

namespace {

using base::Result;

using canary::Side;
using canary::Suspicion;
using canary::Verdict;
using SuspicionState = canary::Comparison::State;

// How long to wait for frequent traffic if no regression is suspected. kMaxLastWait applies before
// the last old server is changed. kMaxEarlyWait is the total for all other steps, including
// reconnects.
constexpr base::nanoseconds kMaxLastWait = std::chrono::milliseconds(2500);
constexpr base::nanoseconds kMaxEarlyWait = std::chrono::milliseconds(1500);
constexpr base::nanoseconds kMaxWaitForRetry = std::chrono::seconds(5);
constexpr base::nanoseconds kMaxInvestigation = std::chrono::minutes(1);
constexpr base::nanoseconds kMoveRetryInterval = std::chrono::seconds(15);
constexpr base::nanoseconds kMaxWaitWithoutOldServer = std::chrono::seconds(30);
// A leaf node tries one server every second or two.
constexpr base::nanoseconds kMaxLeafReconnect = std::chrono::seconds(15);
constexpr std::size_t kMaxEarlyMoves = 5;  // more would overload the first canary
constexpr int kMaxTestedApplications = 20;
constexpr std::size_t kMaxTestedLeafs = 20;

class CanaryStep {
 public:
  explicit CanaryStep(Context& context)
      : context_(context), observer_(*context.canary), analysis_(observer_.analysis) {}

  StepResult run() {
    update();
    if (!analysis_.has_canary()) return {};
    const auto old_servers = analysis_.servers_on(Side::old_server);
    const bool is_before_last_restart = old_servers == std::set{context_.step.node};
    if (restarts_servers()) TRY(lead_streams(is_before_last_restart));
    if (is_before_last_restart) {
      TRY(reconnect_leaf_nodes());
      TRY(reconnect_applications());
    }
    // A reload runs this step only after each change, so the last chance comes one server earlier.
    const bool is_last_chance =
        restarts_servers() ? is_before_last_restart : old_servers.size() == 1;
    TRY(wait_for_traffic(is_last_chance));
    TRY(investigate(is_last_chance));
    return conclude();
  }

 private:
  bool restarts_servers() const {
    return playbook::has_effect(*context_.steps, playbook::Effect::restarts_server);
  }

  void update() {
    if (analysis_.has_canary()) {
      const bool needs_jetstream = !analysis_.untested_streams().empty() ||
                                   !analysis_.quiet_streams().empty() ||
                                   !analysis_.suspicions().empty();
      // Cap the /jsz age, or a very large cluster would yield too few samples for a comparison.
      const auto max_age = std::min(
          cluster::Freshness::paced(context_.poller.cached()).max_jetstream_age, kMaxLastWait);
      context_.poller.refresh(needs_jetstream ? cluster::Freshness{max_age}
                                              : cluster::Freshness::health());
    }
    const bool keeps_release =
        playbook::release_change_of(*context_.steps) == playbook::ReleaseChange::none;
    observer_.update(context_.before, keeps_release ? "" : context_.plan.release.version);
    observer_.count_arrivals();
    if (context_.clock.now() < next_listing_) return;
    if (const auto all = list_connections(context_.poller, cluster::Poller::Subjects::omit))
      analysis_.add_connections(*all);
    next_listing_ = context_.clock.now() + playbook::min_listing_interval(
                                               cluster::total_clients(context_.poller.cached()));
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

  // Some upgrade paths require a work queue's leader to be upgraded; see lead_work_queues.cc.
  bool is_movable(const cluster::RaftGroupView& group, const cluster::Snapshot& now) const {
    return group.leader() && !cluster::needs_upgraded_leader(context_.plan, group, now);
  }

  // Returns a canary (or an old server, if not `on_canary`) that hosts a replica; empty if none
  // does.
  std::string find_replica(const cluster::RaftGroupView& group, bool on_canary) const {
    const auto at = std::ranges::find_if(group.replicas, [&](const auto& replica) {
      return analysis_.is_canary(replica.node) == on_canary;
    });
    return at == group.replicas.end() ? "" : at->node;
  }

  // Moves the leaders of untested streams to canaries. A canary does not restart again, so each
  // move saves a later one. Before 2.11, a request cannot name the next leader, so a canary is
  // certain to win only when the last old server steps down.
  Result<void> lead_streams(bool is_last_chance) {
    const auto now = context_.poller.cached();
    const auto groups = cluster::raft_groups(now);
    cluster::LeaderMoves moves;
    for (const auto& key : analysis_.untested_streams()) {
      const auto group = groups.find(key);
      if (group == groups.end() || !is_movable(group->second, now)) continue;
      const bool can_choose = cluster::supports_placement(now, group->second.leader()->node);
      const auto canary = find_replica(group->second, true);
      // Skip leaders that the step-down action has just moved; the sample may not show that yet.
      const bool is_due = is_last_chance ? !can_choose
                                         : can_choose && analysis_.is_canary(context_.step.node) &&
                                               moves.size() < kMaxEarlyMoves;
      if (is_due && !canary.empty()) moves[key] = can_choose ? canary : "";
    }

    const auto requested = request_step_downs(context_, groups, moves);
    if (!requested || *requested == 0) return base::check_canceled();

    const auto started = context_.clock.now();
    context_.poller.refresh();
    TRY(wait_while(
        "waiting for an updated server to lead the active streams", std::chrono::seconds(1), [&] {
          return std::ranges::any_of(analysis_.untested_streams(),
                                     [&](const auto& key) { return moves.contains(key); });
        }));
    observer_.time_waited += context_.clock.now() - started;
    return {};
  }

  // Disconnects untested leaf nodes so that they try a canary. Otherwise they would move only at
  // the restart, when there is no old server left to fall back to.
  Result<void> reconnect_leaf_nodes() {
    const auto& node = context_.step.node;
    const auto now = context_.poller.cached();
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
      return count_leafs(context_.poller.cached()) < count_leafs(now);
    }));
    observer_.time_waited += context_.clock.now() - started;
    return {};
  }

  // Disconnects untested clients that pick their next server at random, which would otherwise move
  // only in lame duck mode. Most of them are still disconnected only once.
  Result<void> reconnect_applications() {
    const auto& node = *context_.plan.find(context_.step.node);
    const auto all = list_connections(context_.poller, cluster::Poller::Subjects::list);
    if (!all || !context_.plan.policy.drain.adaptive || are_auth_failures_expected(context_))
      return {};

    auto untested = analysis_.untested_clients();
    std::vector<nats::ConnInfo> candidates;
    for (const auto& [server, client] : *all) {
      if (server == node.name && cluster::shuffles_servers(client) &&
          untested.erase(analysis_.application_name(client)) > 0)
        candidates.push_back(client);
    }
    if (candidates.empty()) return {};

    TRY(expect_reconnects(context_, node.name));
    const auto started = context_.clock.now();
    static_cast<void>(BatchMover(context_).move(
        node.name, clients::choose_batch(candidates, *all, kMaxTestedApplications), *all));
    observer_.time_waited += context_.clock.now() - started;
    next_listing_ = base::Time::min();
    update();
    return base::check_canceled();
  }

  static std::size_t count_leafs(const cluster::Snapshot& now) {
    std::size_t count = 0;
    for (const auto& [node, sample] : now.nodes)
      count += sample.leafz ? sample.leafz->leafs.size() : 0;
    return count;
  }

  // The last old server has asked its streams to step down, but the samples may not show that yet.
  bool is_election_pending() const {
    const auto groups = cluster::shared_raft_groups(context_.poller.cached());
    return restarts_servers() &&
           std::ranges::any_of(analysis_.untested_streams(), [&](const auto& key) {
             return groups->contains(key) && !find_replica(groups->at(key), true).empty();
           });
  }

  Result<void> wait_for_traffic(bool is_last_chance) {
    // A resumed run has no samples of the traffic that paused it. That traffic may be infrequent,
    // so wait longer for the error to recur.
    const bool has_failed_before = std::ranges::any_of(*context_.found, [&](const auto& finding) {
      return canary::is_traffic_failure(finding) &&
             findings::blocks(finding, context_.plan.policy.accept);
    });
    if (has_failed_before && !analysis_.servers_on(Side::old_server).empty()) {
      const auto timeout = is_last_chance ? kMaxInvestigation : kMaxWaitForRetry;
      TRY(wait_while("waiting up to " + base::format_duration(timeout) +
                         " to see whether the error that paused this run returns",
                     timeout,
                     [&] { return open_suspicions().empty(); }));
    }

    const auto budget = is_last_chance ? kMaxLastWait : kMaxEarlyWait - observer_.time_waited;
    const auto started = context_.clock.now();
    // A stream that passed earlier may now reject publishes. Detecting that takes two samples.
    const auto needs_second_count = [&] {
      return !analysis_.quiet_streams().empty() &&
             context_.clock.now() - started <= canary::Observer::kCountInterval;
    };
    TRY(wait_while("waiting for applications to use an updated server", budget, [&] {
      return analysis_.expects_traffic() ||
             (is_last_chance && (is_election_pending() || needs_second_count()));
    }));
    observer_.time_waited += context_.clock.now() - started;

    const bool has_waited = context_.clock.now() - started >= canary::Observer::kCountInterval;
    if ((is_last_chance || has_waited) && analysis_.has_publishes_in_flight()) {
      TRY(context_.pause(canary::kMaxStoreDelay));
      context_.poller.refresh();
      update();
    }

    return wait_while("waiting to see whether an error on an updated server repeats",
                      kMaxWaitForRetry,
                      [&] { return any_in(SuspicionState::suspected, open_suspicions()); });
  }

  static bool any_in(SuspicionState state, const std::vector<Suspicion>& suspicions) {
    return std::ranges::count(suspicions, state, &Suspicion::state) > 0;
  }

  // Returns the suspicions that are neither accepted nor already investigated by an earlier step.
  std::vector<Suspicion> open_suspicions() const {
    const auto& accepted = context_.plan.policy.accept;
    auto suspicions = analysis_.suspicions();
    std::erase_if(suspicions, [&](const Suspicion& suspicion) {
      const auto& finding = suspicion.finding;
      if (!findings::blocks(finding, accepted)) return true;
      if (finding.id == canary::kAuthRejected.id && are_auth_failures_expected(context_))
        return true;
      const auto earlier = observer_.investigated.find(finding.subject);
      if (earlier == observer_.investigated.end() || suspicion.verdict == Verdict::regression)
        return false;
      return suspicion.verdict == Verdict::inconclusive
                 ? accepted.covers(canary::kInconclusive.id, finding.subject)
                 : suspicion.last_error <= earlier->second;
    });
    return suspicions;
  }

  // Moves the leaders that handle the suspected traffic to `side`, if they have a replica there.
  Result<void> move_traffic(const std::vector<Suspicion>& suspicions, Side side) {
    if (suspicions.empty()) return {};
    const auto attempt = [&]() -> Result<Failures> {
      const auto now = context_.poller.fetch();
      const bool to_canary = side == Side::canary;
      cluster::LeaderMoves moves;
      for (const auto& [key, group] : cluster::raft_groups(now)) {
        const bool is_affected =
            std::ranges::any_of(suspicions, [&group = group](const Suspicion& one) {
              return one.stream == cluster::path_of(group.stream_key()) &&
                     (group.consumer.empty() || one.involves_consumers);
            });
        const auto next = is_affected ? find_replica(group, to_canary) : "";
        if (!next.empty() && is_movable(group, now) &&
            analysis_.is_canary(group.leader()->node) != to_canary)
          moves[key] = next;
      }
      auto failures = transfer_leaders(context_, moves, std::chrono::seconds(10));
      if (std::ranges::any_of(suspicions, &Suspicion::involves_meta_leader))
        TRY(move_meta_leader_to(context_, analysis_.servers_on(side)));
      return failures;
    };

    // Send notes about elections to the log, so that they do not obscure the result.
    const auto add_note = std::exchange(
        context_.add_note, [](const std::string& note) { base::log::info("canary: {}", note); });
    auto moved =
        run_best_effort(context_, {.failure = "could not move leaders", .attempt = attempt});
    context_.add_note = add_note;
    return moved;
  }

  // Moves the suspected traffic between canaries and old servers until every suspicion is resolved.
  // A one-off error is not investigated until the last old server is about to be changed.
  Result<void> investigate(bool is_last_chance) {
    const auto first = open_suspicions();
    if (is_last_chance ? first.empty() : !any_in(SuspicionState::failing, first)) return {};

    const bool has_old_server = !analysis_.servers_on(Side::old_server).empty();
    base::Wait wait{.timeout = has_old_server ? kMaxInvestigation : kMaxWaitWithoutOldServer};
    std::string last_move;
    auto moved_at = context_.clock.now();
    TRY(context_.wait_until(wait, [&]() -> Result<bool> {
      update();
      auto suspicions = open_suspicions();
      if (suspicions.empty() || any_in(SuspicionState::regression, suspicions)) return true;

      const auto side =
          any_in(SuspicionState::failing, suspicions) ? Side::old_server : Side::canary;
      std::erase_if(suspicions, [&](const auto& one) {
        return side == Side::old_server && one.state != SuspicionState::failing;
      });
      const auto& finding = suspicions.front().finding;
      wait.progress = fmt::format(
          "waiting up to {} to {}: {}: {}",
          base::format_duration(wait.timeout),
          has_old_server ? "compare an error with an old server" : "see whether an error clears",
          finding.subject,
          finding.what);

      std::string move =
          side == Side::canary ? "testing on a canary:" : "testing on an old server:";
      for (const auto& suspicion : suspicions)
        move += " " + suspicion.finding.subject + ": " + suspicion.finding.what;
      // Repeat the move periodically, because an election can fail or move a leader back.
      const bool is_due = std::exchange(last_move, move) != move ||
                          context_.clock.now() - moved_at >= kMoveRetryInterval;
      if (!has_old_server || !is_due) return false;
      base::log::info("canary: {}", base::redacted_output(move));
      TRY(move_traffic(suspicions, side));
      moved_at = context_.clock.now();
      return false;
    }));
    investigated_ = first;
    return {};
  }

  // Records the findings, and fails if they block the run. If no old server remains, stopping would
  // protect nothing, so the run continues and reports the findings in its result.
  StepResult conclude() {
    findings::Findings found;
    auto suspicions = open_suspicions();
    const bool has_regression = any_in(SuspicionState::regression, suspicions);
    for (const auto& suspicion : suspicions) {
      const auto& finding = suspicion.finding;
      const auto verdict = suspicion.verdict;
      if (verdict == Verdict::regression) found.push_back(finding);
      if (verdict == Verdict::inconclusive && !has_regression)
        found.push_back(canary::as_inconclusive(finding));
      if (investigated_.empty()) continue;
      auto& latest = observer_.investigated[finding.subject];
      latest = std::max(latest, suspicion.last_error);
    }

    for (const auto& finding : found)
      base::log::info("canary: verdict: {}", base::redacted_output(findings::to_line(finding)));
    context_.run.record_findings(found);
    if (analysis_.servers_on(Side::old_server).empty()) return {};

    // If the run continues, test the traffic on canaries again. Otherwise, move it to old servers.
    auto refusal = findings::refusal(found, context_.plan.policy.accept);
    TRY(refusal ? move_traffic(investigated_, Side::canary)
                : move_traffic(suspicions, Side::old_server));
    if (refusal) return {};
    // Advisories may show errors that the application never sees, so they do not confirm anything.
    const auto blocking = findings::blocking(found, context_.plan.policy.accept);
    const bool is_confirmed = std::ranges::any_of(
        blocking, [](const auto& finding) { return canary::is_regression(finding.id); });
    return Failure(refusal.error(), is_confirmed ? Evidence::regression : Evidence::inconclusive);
  }

  Context& context_;
  canary::Observer& observer_;
  canary::Analysis& analysis_;
  std::vector<Suspicion> investigated_;
  base::Time next_listing_ = base::Time::min();  // of all connections
};

}  // namespace

Action analyze_canary() {
  return {.name = playbook::kAnalyzeCanary, .apply = [](Context& context) -> StepResult {
            if (context.is_on_trial) TRY(move_clients_to_canary(context));
            return context.canary == nullptr || context.step.is_undo() ? StepResult()
                                                                       : CanaryStep(context).run();
          }};
}

}  // namespace actions
