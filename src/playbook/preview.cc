// SPDX-License-Identifier: Apache-2.0
#include "playbook/preview.h"

#include "playbook/compiler.h"
#include "playbook/maintenance.h"
#include "playbook/temp_node_choice.h"

namespace playbook {

namespace {

// Returns the first step of the temporary node; nullptr if there is none.
const StepTemplate* find_temp_step(const Playbook& playbook) {
  for (const auto& phase : playbook.phases) {
    for (const auto& step : phase.steps) {
      if (step.type().concerns_temp_node()) return &step;
    }
  }
  return nullptr;
}

// Returns why the last member is last; empty: no specific reason. The meta leader is last because
// upgrading it earlier would cause additional leader changes.
std::string explain_last_node(const Steps& steps, const plan::ClusterView& view) {
  const auto node_order = members_of(steps);
  if (node_order.size() < 2) return {};
  const auto at = view.nodes.find(node_order.back());
  if (at == view.nodes.end() || !at->second.meta_leader) return {};
  return node_order.back() + " is upgraded last: it is the JetStream meta leader";
}

// Compiles the steps with the temporary node in the role that suits the cluster.
Steps compile_with_temp_node(const plan::Plan& plan,
                             const Playbook& playbook,
                             const plan::ClusterView& view) {
  const auto* temp_step = find_temp_step(playbook);
  // Host maintenance would also take down the temporary node, so it must not take clients.
  const bool may_take_clients =
      temp_step && !temp_step->args.contains(kOnlyFor) && !maintains(playbook);
  const bool access_only = temp_step && only_gives_access(plan, view, may_take_clients);
  auto steps = compile(plan, playbook, view, access_only ? Temp::access_only : Temp::without);

  if (!may_take_clients && !access_only) return steps;
  if (!plan.temp_node) {
    steps.temp_node = "no temporary node in the plan";
    return steps;
  }
  if (temp_step->when == kWhenRestart && !has_effect(steps, Effect::adds_server)) return steps;
  const bool all_done = !view.left_over.has_added_replicas &&
                        steps.skipped.size() == plan.nodes.size() + plan.excluded_servers.size();
  if (access_only && !all_done) {
    steps.temp_node = plan.temp_node->node.name +
                      " serves no clients; it gives natsctl access to the system account";
    return steps;
  }

  if (!may_take_clients) return steps;
  const auto choice =
      all_done ? choose_temp_node_without_upgrades(plan, view) : choose_temp_node(plan, view);
  if (choice.use)
    steps = compile(
        plan, playbook, view, is_needed_for_balance(plan, view) ? Temp::with_access : Temp::with);
  steps.temp_node = choice.reason;
  return steps;
}

}  // namespace

Preview make_preview(const plan::Plan& plan,
                     const Playbook& playbook,
                     const plan::ClusterView& view) {
  const auto steps = compile_with_temp_node(plan, playbook, view);
  return {steps, explain_last_node(steps, view), forecast(plan, steps, view)};
}

}  // namespace playbook
