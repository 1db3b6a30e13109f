// SPDX-License-Identifier: Apache-2.0

// analyze-canary: sends real traffic to the canaries (the servers that are already updated), and
// confirms or rules out suspected regressions (canary/analysis.h).
//
// A playbook runs this step twice per node. Before the restart, it observes the clients and leaders
// that have just moved away. After the restart, it makes the server the leader of a few active
// streams and consumers. Just before the last restart, all traffic is on canaries while one old server
// is still available for comparison. Before an approval or a soak, the server also gets clients.
// The last of these steps before each change, and before the end, also looks for stuck work.
#include "actions/action_factories.h"
#include "actions/canary/stuck_work.h"
#include "actions/clients/canary_clients.h"
#include "actions/clients/client_drain.h"
#include "actions/clients/reconnects.h"
#include "actions/jetstream/replicas.h"
#include "base/log.h"
#include "base/redact.h"
#include "canary/observer.h"
#include "cluster/client_library.h"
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
// Work that has moved this recently counts. Clients have just been moved before a restart, whereas the
// last server has been back for the hold of its health gate.
constexpr base::nanoseconds kRecentMove = std::chrono::milliseconds(250);
constexpr base::nanoseconds kRecentMoveAfterRestart = std::chrono::seconds(2);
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
    // A reload moves no leader otherwise, so it does so only once.
    if (restarts_servers() || analysis_.servers_on(Side::canary).size() == 1)
      TRY(lead_on_canaries(is_before_last_restart));
    if (is_before_last_restart) {
      TRY(reconnect_leaf_nodes());
      TRY(reconnect_applications());
    }
    // A reload runs this step only after each change, so the last chance comes one server earlier.
    const bool is_last_chance =
        restarts_servers() ? is_before_last_restart : old_servers.size() == 1;
    TRY(wait_for_traffic(is_last_chance));
    TRY(investigate(is_last_chance));
    TRY(conclude());
    return conclude_work(is_last_chance);
  }

 private:
  bool restarts_servers() const {
    return playbook::has_effect(*context_.steps, playbook::Effect::restarts_server);
  }

  void update() { traffic_.update(); }

  Result<void> wait_while(const std::string& progress,
                          base::nanoseconds timeout,
                          const std::function<bool()>& condition) {
    return traffic_.wait_while({progress, timeout}, condition);
  }

  bool has_paused_run(const cluster::RaftGroupView& group) const {
    return std::ranges::any_of(*context_.found, [&](const auto& finding) {
      return finding.id == canary::kWorkStuck.id && finding.subject == group.path() &&
             findings::blocks(finding, context_.plan.policy.accept);
    });
  }

  // Adds the moves to canaries that are due for the groups in `keys`.
  void add_moves(cluster::LeaderMoves& moves,
                 const std::vector<std::string>& keys,
                 const cluster::Snapshot& now,
                 const cluster::RaftGroups& groups,
                 bool is_last_chance) const {
    const auto limit = moves.size() + kMaxEarlyMoves;
    for (const auto& key : keys) {
      const auto at = groups.find(key);
      if (at == groups.end() || !is_movable(context_.plan, at->second, now)) continue;
      const auto& group = at->second;
      const bool can_choose = cluster::supports_placement(now, group.leader()->node);
      const auto canary = traffic_.find_replica(group, Side::canary);
      // Skip leaders that the step-down action has just moved; the sample may not show that yet.
      const bool is_due =
          is_last_chance
              ? !can_choose && (group.consumer.empty() || !cluster::is_in_use(group))
              : can_choose && analysis_.is_canary(context_.step.node) && moves.size() < limit;
      if (canary.empty()) continue;
      const auto next = can_choose ? canary : "";
      if (is_due) moves[key] = next;
      if (!has_paused_run(group)) continue;
      moves[key] = next;
      // The test has left the stream's leader on an old server too.
      const auto& stream = groups.at(group.stream_key());
      if (is_movable(context_.plan, stream, now) && !analysis_.is_canary(stream.leader()->node))
        moves[stream.key()] = next;
    }
  }

  // Moves the leaders of untested streams and consumers to canaries. A canary does not restart again, so
  // each move saves a later one. Before 2.11, a request cannot name the next leader, so a canary is
  // certain to win only when the last old server steps down.
  Result<void> lead_on_canaries(bool is_last_chance) {
    const auto now = context_.poller.cached();
    const auto groups = cluster::raft_groups(now);
    cluster::LeaderMoves moves;
    add_moves(moves, analysis_.untested_streams(), now, groups, is_last_chance);
    add_moves(moves, analysis_.work().untested(), now, groups, is_last_chance);

    const auto requested = request_step_downs(context_, groups, moves);
    if (!requested || *requested == 0) return base::check_canceled();

    const auto started = context_.clock.now();
    context_.poller.refresh();
    TRY(wait_while(
        "waiting for an updated server to lead the active streams", std::chrono::seconds(1), [&] {
          const auto is_moving = [&](const auto& key) { return moves.contains(key); };
          return std::ranges::any_of(analysis_.untested_streams(), is_moving) ||
                 (checks_work() && std::ranges::any_of(analysis_.work().untested(), is_moving));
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
    observer_.next_listing = base::Time::min();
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
    const auto can_move = [&](const auto& key) {
      return groups->contains(key) && !traffic_.find_replica(groups->at(key), Side::canary).empty();
    };
    return restarts_servers() && (std::ranges::any_of(analysis_.untested_streams(), can_move) ||
                                  std::ranges::any_of(analysis_.work().untested(), can_move));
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
    GroupKeys keys;
    const auto groups = cluster::shared_raft_groups(context_.poller.cached());
    for (const auto& [key, group] : *groups) {
      const auto is_affected = [&](const Suspicion& one) {
        return one.stream == cluster::path_of(group.stream_key()) &&
               (group.consumer.empty() || one.involves_consumers);
      };
      if (std::ranges::any_of(suspicions, is_affected)) keys.insert(key);
    }
    TRY(traffic_.move_leaders(
        keys, side, std::ranges::any_of(suspicions, &Suspicion::involves_meta_leader)));
    return {};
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

  void record(const findings::Findings& found) {
    for (const auto& finding : found)
      base::log::info("canary: verdict: {}", base::redacted_output(findings::to_line(finding)));
    context_.run.record_findings(found);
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

    record(found);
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

  // Returns the next step that analyzes the canaries or changes a server, or nullptr.
  const playbook::Step* find_next_step() const {
    const auto& steps = context_.steps->list;
    auto at = std::ranges::find(steps, context_.step.id, &playbook::Step::id);
    if (at == steps.end()) return nullptr;
    at = std::find_if(std::next(at), steps.end(), [](const auto& step) {
      return step.action == playbook::kAnalyzeCanary || step.type().restarts_member() ||
             step.type().effect == playbook::Effect::reloads_config;
    });
    return at == steps.end() ? nullptr : &*at;
  }

  // If another analysis precedes the next change, the leaders that have just moved get the time until
  // then, so that a healthy run does not wait for them.
  bool checks_work() const {
    const auto* next = find_next_step();
    return !next || next->action != playbook::kAnalyzeCanary || context_.is_on_trial;
  }

  // Like conclude(), for stuck work.
  StepResult conclude_work(bool is_last_chance) {
    if (!checks_work()) return {};
    const auto began = context_.clock.now();
    const bool has_old_server = !analysis_.servers_on(Side::old_server).empty();
    const bool follows_restart = restarts_servers() && !has_old_server;
    const auto found = TRY(
        check_work(context_,
                   {.since = started_ - (follows_restart ? kRecentMoveAfterRestart : kRecentMove),
                    .is_last_chance = is_last_chance || find_next_step() == nullptr,
                    .can_compare = has_old_server}));
    base::log::info("canary: the check for stuck work took {}",
                    base::format_duration(context_.clock.now() - began));
    const bool follows_reload = !found.empty() && !restarts_servers();
    if (const auto sessions =
            follows_reload ? find_sessions_stuck_by_reload(context_) : std::nullopt) {
      record({*sessions});
      return with_evidence(findings::refusal({*sessions}, context_.plan.policy.accept),
                           Evidence::failed_health_check,
                           context_.step.node);
    }
    record(found);
    const auto refusal = findings::refusal(found, context_.plan.policy.accept);
    if (refusal || !has_old_server) return {};
    return Failure(refusal.error(), Evidence::inconclusive);
  }

  Context& context_;
  canary::Observer& observer_;
  canary::Analysis& analysis_;
  std::vector<Suspicion> investigated_;
  CanaryTraffic traffic_{context_};
  const base::Time started_ = context_.clock.now();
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
