// SPDX-License-Identifier: Apache-2.0
#include "upgrade/temp_node.h"

#include "output/console.h"
#include "plan/temp_node.h"
#include "playbook/temp_node_choice.h"
#include "upgrade/execute_run.h"

#include <algorithm>

#include <fmt/format.h>

namespace upgrade {

namespace {

playbook::Step make_step(const plan::Plan& plan, const std::string& action, playbook::Gate gate) {
  playbook::Step result;
  result.action = action;
  result.node = plan.temp_node->node.name;
  result.id = playbook::step_id(result.node, action);
  gate.stable_for = plan.policy.gates.stable_for;
  gate.timeout = plan.policy.gates.timeout;
  result.gate = std::move(gate);
  return result;
}

playbook::Step removal_step(const plan::Plan& plan) {
  playbook::Gate gate;
  gate.name = "cluster-healthy";
  gate.conditions = {"temp-node-removed", "full-mesh", "gateways-connected", "healthz-ok"};
  auto step = make_step(plan, "remove-temp-node", std::move(gate));
  if (plan::is_watched_through_temp_node(plan)) step.gate.reset();
  return step;
}

// Returns the step that adds the temporary node.
playbook::Steps addition_steps(const plan::Plan& plan) {
  playbook::Gate gate;
  gate.name = "temp-node-joined";
  gate.conditions = {"temp-node-joined",
                     "temp-node-advertised",
                     "same-auth-config",
                     "full-mesh",
                     "gateways-connected",
                     "healthz-ok"};
  playbook::Steps steps;
  steps.list = {make_step(plan, "add-temp-node", std::move(gate))};
  return steps;
}

// Returns whether an upgrade, and therefore a runbook, would add the temporary node only to access
// streams.
bool is_for_streams(Session& session) {
  const auto view = session.view();
  return playbook::only_gives_access(session.plan, view, /*may_take_clients=*/true) &&
         std::ranges::any_of(view.nodes, [](const auto& node) { return node.second.jetstream; });
}

}  // namespace

int change_temp_node(const Settings& settings, const TempNodeOptions& options, bool add) {
  const auto [session, failure] = open_session(settings, options.source);
  if (!session) return failure;
  const auto& plan = session->plan;
  if (!plan.temp_node) {
    output::print_error(options.source.is_file()
                            ? options.source.locations.front() + ": no `temp_node` in the plan"
                            : "cannot determine where to run a temporary node for this cluster; "
                              "add `temp_node` to a plan file");
    return run::kUsageError;
  }
  if (add && !session->complete_releases()) return run::kRefused;

  NewRun new_run;
  new_run.playbook = add ? "add-temp-node" : "remove-temp-node";
  new_run.command = new_run.playbook;
  new_run.verified =
      fmt::format("{} {}", plan.temp_node->node.name, add ? "joined the cluster" : "removed");
  if (add) {
    new_run.steps = addition_steps(plan);
    if (is_for_streams(*session)) new_run.steps.list = {with_access_node(plan, {}).list.front()};
  } else {
    new_run.steps.list = {removal_step(plan)};
  }
  return execute_run(*session, new_run, options.run_options).exit_code();
}

playbook::Steps with_access_node(const plan::Plan& plan, const std::vector<playbook::Step>& steps) {
  auto result = addition_steps(plan);
  result.list.insert(result.list.end(), steps.begin(), steps.end());
  result.list.push_back(removal_step(plan));
  playbook::make_access_only(result.list.front());
  playbook::make_access_only(result.list.back());
  return result;
}

}  // namespace upgrade
