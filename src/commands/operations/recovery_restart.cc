// SPDX-License-Identifier: Apache-2.0
#include "commands/operations/recovery_restart.h"

#include "checks/check_table.h"
#include "cluster/cluster_diagnosis.h"
#include "cluster/io/inspect_server.h"
#include "cluster/snapshot_summary.h"
#include "commands/operations/operation.h"
#include "output/overview.h"
#include "platform/fact_cache.h"
#include "playbook/render.h"

#include <algorithm>

namespace commands {

namespace {

using cluster::Health;

// `is_only_one`: all other servers are healthy, so none of them can be the cause.
bool needs_recovery_restart(const Session& session,
                            Health health,
                            const platform::Facts& facts,
                            bool is_only_one) {
  if (facts.is_restarting || health == Health::recovering) return false;
  if (facts.is_outdated && !facts.is_ready && (!facts.running || is_only_one)) return true;
  if (session.source.only_outdated && !facts.is_outdated) return false;
  if (health == Health::down) return !facts.active_release.empty() && facts.next_image.empty();
  return facts.running && (health == Health::jetstream_disabled || health == Health::isolated);
}

// Returns the plan for restarting one node on the version that it starts with. That may differ from
// the plan's version while an upgrade is paused.
plan::Plan make_recovery_plan(plan::Plan plan,
                              const std::string& node,
                              const platform::Facts& facts,
                              const cluster::Snapshot& now) {
  plan.only = {node};
  plan.probe.reset();  // it would count the messages that the fault loses
  if (facts.is_outdated) return plan;

  const auto& varz = now.nodes.at(node).varz;
  const bool is_managed =
      !facts.active_release.empty() && (!facts.running || !facts.running->release.empty());
  plan.release = {.version = is_managed || !varz ? facts.active_release : varz->version,
                  .binary = {},
                  .sha256 = {}};
  for (auto& member : plan.nodes)
    member.release.reset();
  return plan;
}

// Unlike other playbooks, this one has no `verify` step, which would fail while another server is
// faulty or on another version.
playbook::Playbook make_recovery_playbook(playbook::Playbook playbook,
                                          const cluster::Diagnosis& fault,
                                          bool has_other_outage) {
  const playbook::StepTemplate restart{"restart-node", {}, "node-restarted"};
  playbook.phases = {
      {.steps = {{playbook::kPreflight, {}, {}}}},
      {.steps = {{"stage-release", {}, {}, playbook::kWhenTemplate}, restart}, .each_node = true}};
  // A server that only lacks a route still counts toward quorums.
  if (fault.health == Health::no_route) {
    auto& steps = playbook.phases.back().steps;
    steps.insert(steps.end() - 1, {playbook::kWait, {}, "quorum-without-node"});
  }
  if (!has_other_outage)
    playbook.phases.push_back({.steps = {{playbook::kWait, {}, "cluster-recovered"}}});
  playbook.recover = {restart};
  return playbook;
}

Review review_faulty_server(const Session& session,
                            const playbook::Playbook& playbook,
                            const cluster::Snapshot& now,
                            const cluster::Diagnosis& fault,
                            const platform::Facts& facts) {
  const bool has_other_outage = std::ranges::any_of(session.plan.nodes, [&](const auto& node) {
    return node.name != fault.node && cluster::diagnose(now, node.name).is_unavailable();
  });
  Review review{.plan = make_recovery_plan(session.plan, fault.node, facts, now),
                .playbook = playbook.name,
                .now = now,
                .path = {},
                .fault = fault};
  const auto& plan = review.plan;
  review.path.releases = {plan.release};
  review.preview = playbook::make_preview(
      plan, make_recovery_playbook(playbook, fault, has_other_outage), cluster::observe(plan, now));
  auto& steps = review.preview.steps;
  steps.operation = playbook::OperationKind::recovery_restart;
  steps.skipped.clear();
  review.findings =
      checks::check_before_run(plan, steps, now, {session.executors, *session.poller});
  return review;
}

// natsctl cannot tell a lost route from a broken network, so the operator must name the server.
std::optional<Review> review_restart_for_routes(const Session& session,
                                                const playbook::Playbook& playbook,
                                                const cluster::Snapshot& now) {
  const auto& only = session.plan.only;
  if (only.size() != 1 || session.source.only_outdated ||
      session.recovered.contains(only.front()) ||
      !std::ranges::contains(cluster::find_restarts_for_routes(session.plan, now), only.front()))
    return std::nullopt;
  const auto facts = session.executors.at(only.front())->facts();
  if (!facts || !facts->running || facts->is_restarting) return std::nullopt;
  const cluster::Diagnosis fault{
      only.front(), Health::no_route, only.front() + " lacks route connections to its peers"};
  return review_faulty_server(session, playbook, now, fault, *facts);
}

class RecoveryRestart final : public Operation {
 public:
  OtherRun other_run() const override { return OtherRun::leaves_paused; }

  base::Result<void> prepare_playbook(playbook::Playbook&, const Session&) const override {
    return {};
  }

  std::string overview(const Session& session, const Review& review) const override {
    const auto terminal = session.settings.terminal();
    const auto steps = playbook::to_text(review.plan, review.preview, terminal.width);
    return (session.settings.verbose ? output::wrap(steps, terminal.width) : "") +
           output::overview_of_recovery_restart(session.plan, review.now, *review.fault, terminal);
  }

  std::string question(const Review& review) const override {
    return "Restart " + review.fault->node;
  }

  std::string result(const Review& review) const override {
    return review.fault->node + " has recovered";
  }
};

}  // namespace

std::optional<Review> review_recovery_restart(const Session& session,
                                              const playbook::Playbook& playbook) {
  if (session.source.playbook != playbook::kRestart) return std::nullopt;
  const auto now = session.poller->fetch();
  std::vector<const plan::Node*> unhealthy;
  for (const auto& node : session.plan.nodes) {
    if (!cluster::diagnose(now, node.name).is_healthy()) unhealthy.push_back(&node);
  }
  // Start stopped servers first, so that they can take the clients of the others.
  std::stable_partition(unhealthy.begin(), unhealthy.end(), [&](const auto* node) {
    return !now.nodes.at(node->name).varz;
  });

  platform::invalidate_cached_facts();
  const platform::FactCacheScope cached_facts;
  for (const auto* node : unhealthy) {
    if (!session.plan.is_selected(node->name) || session.recovered.contains(node->name)) continue;
    auto& executor = *session.executors.at(node->name);
    const auto facts = executor.facts();
    const auto fault =
        cluster::diagnose(now, node->name, cluster::inspect_process(*node, now, executor));
    if (facts && needs_recovery_restart(session, fault.health, *facts, unhealthy.size() == 1))
      return review_faulty_server(session, playbook, now, fault, *facts);
  }
  return review_restart_for_routes(session, playbook, now);
}

const Operation& recovery_restart_operation() {
  static const RecoveryRestart operation;
  return operation;
}

}  // namespace commands
