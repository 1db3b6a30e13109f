// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/local_cluster.h"

#include "actions/common/server.h"
#include "base/text.h"
#include "base/without_repeats.h"
#include "cluster/snapshot_summary.h"
#include "commands/same_cluster.h"
#include "commands/session.h"
#include "config/temp_node_config.h"
#include "gates/gate_waiter.h"
#include "output/console.h"
#include "platform/platform.h"
#include "playbook/playbook_reader.h"
#include "release/complete_releases.h"
#include "run/cluster_history.h"
#include "run/exit_code.h"

#include <algorithm>
#include <map>

#include <fmt/core.h>

namespace rehearsal {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

constexpr base::nanoseconds kMeshTimeout =
    std::chrono::minutes(1);  // routes are dialed every second
constexpr base::nanoseconds kJoinTimeout = std::chrono::seconds(15);  // an election takes up to 9 s

// A Context for actions outside a playbook.
struct LocalContext {
  playbook::Step step;
  cluster::Baseline before;
  actions::OutsideRun run;
  actions::Context context;
  base::ProgressScope progress;

  LocalContext(LocalCluster& cluster, const std::string& node)
      : step{.id = node + "/local", .action = {}, .node = node, .args = {}, .gate = {}},
        run(cluster.plan, step),
        context{.plan = cluster.plan,
                .step = step,
                .before = before,
                .executors = cluster.executors,
                .poller = cluster.poller,
                .clock = cluster.clock,
                .run = run,
                .stop = cluster.stop,
                .run_id = {},
                .temp_node_expected = false},
        progress(base::without_repeats(cluster.report_progress)) {}
};

// No failure policy applies to a sandbox.
Result<void> without_evidence(const actions::StepResult& result) {
  return result ? Result<void>() : result.failure().error;
}

Result<void> start_member(LocalCluster& cluster, const plan::Node& node) {
  LocalContext local(cluster, node.name);
  auto* executor = TRY(actions::executor_of(local.context, node.name));
  const auto facts = TRY(executor->facts());
  if (facts.running) {
    cluster.report_progress(
        fmt::format("{}: already running (process {})", node.name, facts.running->id.pid));
    return {};
  }
  const auto own = cluster.releases.find(node.name);
  const auto& release = own == cluster.releases.end() ? cluster.plan.release_of(node) : own->second;
  TRY(release::stage(*executor, release, node));
  TRY(executor->activate(release.version));
  return without_evidence(actions::start_and_wait(local.context, node));
}

// Returns whether the server knows the leader of JetStream's meta group and is one of its current
// peers.
bool is_current_meta_peer(const cluster::Sample& sample, const nats::MetaCluster& leading) {
  const auto& meta = sample.jetstream->jsz.meta_cluster;
  if (!meta || meta->leader.empty()) return false;
  const auto& name = sample.varz->server_name;
  const auto& peers = leading.replicas;
  return name == leading.leader || std::any_of(peers.begin(), peers.end(), [&](const auto& peer) {
           return peer.name == name && peer.current;
         });
}

// Returns a member that is missing from the meta group. It may have no leader, or all servers may
// report healthy in a group of two, which cannot place an R3 stream. Observed with nats-server
// 2.10.27 on a busy host in one of fifteen starts; lost_raft_responses.h describes a cause. If a
// majority is affected, there is no leader to identify them, so each `attempt` returns a different
// member.
const plan::Node* find_isolated_node(const LocalCluster& cluster, std::size_t attempt) {
  const auto now = cluster.poller.cached();
  std::vector<std::pair<const plan::Node*, const cluster::Sample*>> members;
  std::map<std::string, const nats::MetaCluster*> leading;  // by domain, as reported by the leader
  for (const auto& node : cluster.plan.nodes) {
    const auto* sample = now.find(node.name);
    if (!sample || !sample->varz || !sample->jetstream || !cluster::is_clustered(*sample)) continue;
    members.emplace_back(&node, sample);
    if (const auto* meta = cluster::led_meta_group(*sample))
      leading[cluster::domain_of(*sample)] = meta;
  }

  std::vector<const plan::Node*> leaderless;
  for (const auto& [node, sample] : members) {
    const auto leader = leading.find(cluster::domain_of(*sample));
    if (leader == leading.end()) {
      leaderless.push_back(node);
    } else if (!is_current_meta_peer(*sample, *leader->second)) {
      return node;
    }
  }
  return leaderless.empty() ? nullptr : leaderless[attempt % leaderless.size()];
}

// Returns a member that is missing a route. If two servers dial each other at the same moment, each
// may close the connection that the other keeps, and neither dials again.
// Source: nats-server PR 8454.
const plan::Node* find_node_without_route(const plan::Plan& plan,
                                          const std::vector<gates::ConditionResult>& results) {
  for (const auto& result : results) {
    const bool is_about_routes =
        result.condition == "full-mesh" || result.condition == "route-pools-complete";
    if (is_about_routes && result.status == gates::ConditionStatus::not_met)
      return plan.find(result.node);
  }
  return nullptr;
}

Result<void> wait_for_mesh(LocalCluster& cluster) {
  constexpr std::size_t kMaxRestarts = 3;  // the problem can recur after a restart
  playbook::Step step{.id = "cluster/up", .action = "up", .node = {}, .args = {}, .gate = {}};
  step.gate = playbook::common_gate("cluster-up", {}, kMeshTimeout);

  const cluster::Baseline no_baseline;
  gates::GateRequest request{
      .plan = cluster.plan, .step = step, .before = no_baseline, .stop = cluster.stop};
  gates::GateWaiter waiter(cluster.clock,
                           [&](const auto& freshness) { return cluster.poller.fetch(freshness); });
  const plan::Node* without_route = nullptr;
  request.on_results = [&](const std::vector<gates::ConditionResult>& results, const auto&) {
    without_route = find_node_without_route(cluster.plan, results);
  };

  for (std::size_t restarts = 0;; ++restarts) {
    const auto started = cluster.clock.now();
    const plan::Node* isolated = nullptr;
    request.find_failure = [&]() -> std::string {
      if (restarts < kMaxRestarts && cluster.clock.now() - started >= kJoinTimeout)
        isolated = without_route ? without_route : find_isolated_node(cluster, restarts);
      return isolated ? isolated->name + ": has not joined the cluster" : "";
    };
    const auto result = waiter.wait(request);
    if (!isolated) return result.status(*step.gate);

    cluster.report_progress(fmt::format("{}; restarting it", result.failure));
    LocalContext local(cluster, isolated->name);
    local.before[isolated->name] = cluster::node_baseline(isolated->name, cluster.poller.fetch());
    TRY(without_evidence(actions::restart_at_once(local.context, *isolated)));
  }
}

Result<void> stop_server(LocalCluster& cluster, const plan::Node& node) {
  LocalContext local(cluster, node.name);
  auto* executor = TRY(actions::executor_of(local.context, node.name));

  // Finish any restart left pending by a killed run, or it would start the server again.
  if (const auto facts = TRY(executor->facts()); facts.is_restarting) {
    if (facts.running) TRY(actions::stop_with_escalation(local.context, node, facts.running->id));
    if (const auto next = executor->start(platform::start_spec(node)))
      TRY(actions::stop_with_escalation(local.context, node, *next));
  }

  local.before[node.name] = cluster::node_baseline(node.name, cluster.poller.fetch());
  const auto server = actions::verified_server(local.context, node);
  if (server) {
    TRY(actions::stop_with_escalation(local.context, node, server->id));
    cluster.report_progress(node.name + " stopped");
  } else if (server.error().code != ErrorCode::not_found) {
    return server.error();
  }
  return executor->forget();
}

int run_locked(commands::Session& session, Result<void> (*operation)(LocalCluster&)) {
  const auto lock = session.settings.store().lock(commands::state_lock_name(session),
                                                  {.description = "natsctl up or down", .run = ""});
  if (!lock) return output::fail(session.settings.output, run::Reason::locked, lock.error().what);
  LocalCluster cluster{.plan = session.plan,
                       .executors = session.executors,
                       .poller = *session.poller,
                       .clock = *session.clock,
                       .stop = session.settings.graceful(),
                       .report_progress = output::print_line};
  const auto result = operation(cluster);
  if (result) return run::kSuccess;
  const bool is_canceled = result.error().code == ErrorCode::canceled;
  return output::fail(result.error(), is_canceled ? run::kPaused : run::kFailed);
}

}  // namespace

Result<void> up(LocalCluster& cluster) {
  for (const auto& node : cluster.plan.nodes) {
    if (cluster.stop.stop_requested()) return Error(ErrorCode::canceled, "interrupted");
    TRY(start_member(cluster, node));
  }
  TRY(wait_for_mesh(cluster));
  const auto clusters = cluster.plan.clusters().size();
  cluster.report_progress(fmt::format(
      "{} running in {}",
      base::count_of(cluster.plan.nodes.size(), "server"),
      clusters == 1 ? std::string("one cluster") : fmt::format("{} clusters", clusters)));
  return {};
}

Result<void> down(LocalCluster& cluster) {
  std::vector<std::string> errors;
  const auto note = [&](const Result<void>& done) {
    if (!done) errors.push_back(done.error().what);
  };
  if (cluster.plan.temp_node) {
    const auto& temp = *cluster.plan.temp_node;
    if (const auto at = cluster.executors.find(temp.node.name); at != cluster.executors.end()) {
      note(config::remove_temp_config(*at->second, temp));
      note(stop_server(cluster, temp.node));
    }
  }
  for (const auto& node : cluster.plan.nodes) {
    // The next cluster on these ports is another one.
    static_cast<void>(run::erase_history(*cluster.executors.at(node.name)));
    note(stop_server(cluster, node));
  }
  if (errors.empty()) return {};
  return Error(ErrorCode::refused, base::join(errors, "; "));
}

int start_local_cluster(const commands::Settings& settings, const std::string& plan_file) {
  const auto session =
      commands::open_session(settings, {.locations = {std::filesystem::absolute(plan_file)}})
          .session;
  if (!session) return run::kUsageError;
  return session->complete_releases() ? run_locked(*session, up) : run::kRefused;
}

int stop_local_cluster(const commands::Settings& settings, const std::string& plan_file) {
  const auto session = commands::open_session(settings,
                                              {.locations = {std::filesystem::absolute(plan_file)}},
                                              commands::Needs::monitoring)
                           .session;
  return session ? run_locked(*session, down) : run::kUsageError;
}

}  // namespace rehearsal
