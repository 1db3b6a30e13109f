// SPDX-License-Identifier: Apache-2.0
#include "playbook/compiler.h"

#include "base/text.h"
#include "plan/temp_node.h"
#include "plan/variables.h"
#include "playbook/maintenance.h"
#include "playbook/node_order.h"
#include "playbook/operation_type.h"
#include "playbook/reload.h"
#include "playbook/scaling_window.h"
#include "playbook/temp_node_choice.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

namespace playbook {

namespace {

using plan::Plan;

// Builds the step list. One instance per compilation.
class StepListBuilder {
 public:
  StepListBuilder(const Plan& plan,
                  const Playbook& playbook,
                  const plan::ClusterView& view,
                  Temp temp)
      : plan_(plan),
        playbook_(playbook),
        view_(view),
        node_order_(order_nodes(plan,
                                playbook.order,
                                view,
                                maintains(playbook) ? ReleaseChange::none : playbook.release)),
        is_temp_node_running_(runs_temp_node(plan, view)),
        uses_temp_node_(plan.temp_node && temp != Temp::without),
        temp_(temp),
        needs_replicas_(!view.replication.empty()),
        left_over_(view.left_over),
        has_jetstream_(std::any_of(view.nodes.begin(),
                                   view.nodes.end(),
                                   [](const auto& node) { return node.second.jetstream; })),
        has_template_(std::ranges::any_of(
            view.nodes, [](const auto& node) { return node.second.has_template; })) {}

  Steps build() {
    steps_.operation = operation_kind_of(playbook_);
    steps_.skipped = node_order_.skipped;
    steps_.order = playbook_.order;
    steps_.toggles_jetstream = view_.toggles_jetstream;
    steps_.short_outages = view_.short_outages;

    for (const auto& phase : playbook_.phases) {
      if (phase.each_node) {
        if (!view_.reloads_together) add_nodes(phase);
      } else {
        if (is_enabled(phase.steps.front())) add_cluster_step(phase.steps.front());
      }
    }
    if (final_step_) add(*std::move(final_step_));
    assign_stages(steps_.list);

    for (const auto& node : node_order_.nodes) {
      auto& list = steps_.recovery[node];
      for (const auto& step : playbook_.recover) {
        if (is_enabled(step, node)) list.push_back(as_undo(make_step(step, node)));
      }
    }
    return std::move(steps_);
  }

 private:
  // Returns whether the step only makes sense if a member is changed.
  static bool is_part_of_change(const StepTemplate& step) {
    const auto effect = step.type().effect;
    return effect == Effect::stages_release || effect == Effect::moves_leaders ||
           effect == Effect::balances_leaders || effect == Effect::balances_clients ||
           effect == Effect::adds_replicas || effect == Effect::backs_up_streams ||
           is_about_configs(step);
  }

  static bool is_about_configs(const StepTemplate& step) {
    return step.type().effect == Effect::keeps_config || step.action == kReloadConfig;
  }

  bool needs_restart(const std::string& node) const {
    const auto seen = view_.nodes.find(node);
    return seen != view_.nodes.end() && seen->second.config_load == plan::ConfigLoad::restart;
  }

  // Replicas or a temporary node left behind by an unfinished run must always be cleaned up.
  bool has_restarts() const {
    return left_over_.has_added_replicas || is_temp_node_running_ ||
           std::ranges::any_of(node_order_.nodes,
                               [&](const auto& node) { return needs_restart(node); });
  }

  // `node` is empty for a step of the whole cluster.
  bool is_enabled(const StepTemplate& step, const std::string& node = {}) const {
    if (step.when == kWhenRestart && !(node.empty() ? has_restarts() : needs_restart(node)))
      return false;
    if (step.when == kWhenReload && needs_restart(node)) return false;
    if (step.when == kWhenTogether && !view_.reloads_together) return false;

    if (step.type().effect == Effect::balances_clients && !plan_.policy.rebalance) return false;
    const auto& jetstream = plan_.policy.jetstream;
    if (step.type().effect == Effect::balances_leaders && !jetstream.rebalance_leaders)
      return false;
    if (step.type().effect == Effect::backs_up_streams && jetstream.backup.empty()) return false;
    if (step.type().effect == Effect::reads_replicas && jetstream.verify_content.empty())
      return false;

    if (step.type().effect == Effect::removes_peers) return !step.args.empty();
    if (step.type().changes_replicas())
      return left_over_.has_added_replicas || has_effect(steps_, Effect::rebuilds_replicas) ||
             (needs_replicas_ && !is_up_to_date());
    if (step.when == kWhenTemplate) return has_template_;
    return step.when != kWhenJetStream || has_jetstream_;
  }

  bool is_up_to_date() const { return node_order_.nodes.empty(); }

  void add_cluster_step(const StepTemplate& step) {
    if (step.type().concerns_temp_node()) {
      // If every member is up to date, a temporary node that still runs is only removed.
      const bool is_needed = !is_up_to_date() || left_over_.has_added_replicas ||
                             (is_temp_node_running_ && step.type().removes_temp_node());
      if (uses_temp_node_ && is_needed) add_temp_step(make_step(step, plan_.temp_node->node.name));
    } else if (!is_up_to_date() || !is_part_of_change(step)) {
      auto made = make_step(step, "");
      if (is_about_configs(step)) made.args[kNodes] = base::join(node_order_.nodes, ",");
      add(std::move(made));
    }
  }

  void add_temp_step(Step step) {
    if (temp_ == Temp::access_only) make_access_only(step);
    // An optional temporary node either joins within seconds or not at all.
    if (step.type().adds_temp_node() && step.gate &&
        plan_.temp_node->use == plan::TempNode::Use::automatic)
      step.gate->timeout = std::min<base::nanoseconds>(step.gate->timeout, std::chrono::minutes(1));
    if (temp_ == Temp::with || step.type().adds_temp_node()) return add(std::move(step));
    // Remove the node last, because the remaining steps need the access it provides.
    if (!plan::is_watched_through_temp_node(plan_)) final_step_ = std::move(step);
  }

  // Adds the post-restart steps for a node that an earlier run restarted but did not verify.
  void add_left_over_steps(const Phase& phase) {
    const auto& node = left_over_.node_in_progress;
    const auto restart = std::ranges::find_if(
        phase.steps, [](const auto& step) { return step.type().restarts_member(); });
    if (!plan_.is_member(node) || std::ranges::contains(node_order_.nodes, node) ||
        restart == phase.steps.end())
      return;
    for (auto step = std::next(restart); step != phase.steps.end(); ++step) {
      if (is_enabled(*step, node)) add(make_step(*step, node));
    }
    add_hooks(plan_.hooks.after_node, node, "after");
  }

  std::string host_of(const std::string& node) const {
    const auto seen = view_.nodes.find(node);
    if (seen != view_.nodes.end() && !seen->second.machine.empty()) return seen->second.machine;
    return plan_.find(node)->executor.host_name();
  }

  // A host with several servers reboots in the last server's turn, so their order is fixed.
  void add_step_of_turn(Step step, std::size_t turn) {
    const auto seen = view_.nodes.find(step.node);
    const bool runs_release = seen != view_.nodes.end() && seen->second.reachable &&
                              seen->second.version == plan_.release.version;
    if (step.type().effect == Effect::selects_release && runs_release && maintains(playbook_))
      return;

    if (!step.type().maintains_host) return add(std::move(step));
    const auto host = host_of(step.node);
    const bool is_last_on_host =
        std::none_of(std::next(node_order_.nodes.begin(), static_cast<std::ptrdiff_t>(turn + 1)),
                     node_order_.nodes.end(),
                     [&](const auto& later) { return host_of(later) == host; });
    if (step.action == kRebootHost && !is_last_on_host) {
      steps_.order = {"plan-order"};
      return add({step_id(step.node, "restart-node"), "restart-node", step.node, {}, step.gate});
    }
    step.args[kHost] = host;
    add(std::move(step));
  }

  void add_nodes(const Phase& phase) {
    add_left_over_steps(phase);
    const auto& policy = plan_.policy.canary;
    const bool needs_canary = policy.soak || playbook_.release == ReleaseChange::downgrade;
    const auto canary = static_cast<std::size_t>(std::max(policy.nodes, needs_canary ? 1 : 0));
    for (std::size_t i = 0; i < node_order_.nodes.size(); ++i) {
      const auto& node = node_order_.nodes[i];
      add_hooks(plan_.hooks.before_node, node, "before");
      for (const auto& step : phase.steps) {
        if (is_enabled(step, node)) add_step_of_turn(make_step(step, node), i);
      }
      add_hooks(plan_.hooks.after_node, node, "after");
      if (i + 1 == canary && canary < node_order_.nodes.size()) add_canary_gate();
    }
  }

  void add_canary_gate() {
    auto step = make_step({kWait, {}, kCanaryGate}, "");
    auto& gate = *step.gate;
    gate.stable_for = plan_.policy.canary.soak.value_or(gate.stable_for);
    gate.timeout = std::max(gate.timeout, gate.stable_for + plan_.policy.gates.timeout);
    add(std::move(step));
  }

  void add_hooks(const std::vector<std::string>& commands,
                 const std::string& node,
                 const std::string& when) {
    for (std::size_t i = 0; i < commands.size(); ++i) {
      add({.id = fmt::format("{}/{}-{}", node, when, i + 1),
           .action = "run-command",
           .node = node,
           .args = {{"command", expand_variables(commands[i], node)}},
           .gate = {}});
    }
  }

  Step make_step(const StepTemplate& from, const std::string& node) const {
    Step step{.id = step_id(node, from.action),
              .action = from.action,
              .node = node,
              .args = {},
              .gate = {}};
    // Preflight checks that the plan makes the kind of version change the playbook allows.
    if (from.action == kPreflight && playbook_.release != ReleaseChange::any)
      step.args["release"] = release_change_name(playbook_.release);
    for (const auto& [name, value] : from.args)
      step.args[name] = from.type().maintains_host ? value : expand_variables(value, node);
    if (!from.gate.empty()) step.gate = gate_for(from.gate);
    return step;
  }

  Gate gate_for(const std::string& name) const {
    auto gate = playbook_.gates.at(name);
    const auto& policy = plan_.policy.gates;
    if (gate.stable_for == Gate::kOfPolicy) gate.stable_for = policy.stable_for;
    if (gate.timeout == base::nanoseconds(0)) gate.timeout = policy.timeout;
    return gate;
  }

  // Expands variables. Unknown ones are kept: the plan reader has already reported them.
  std::string expand_variables(const std::string& text, const std::string& node) const {
    plan::Variables variables{{{"release.version", plan_.release.version}}, {}};
    if (!node.empty()) variables.values["node"] = node;
    const auto result = plan::expand(text, variables);
    return result ? *result : text;
  }

  void add(Step step) {
    const auto id = step.id;
    for (int number = 2; !ids_.insert(step.id).second; ++number)
      step.id = fmt::format("{}-{}", id, number);
    steps_.list.push_back(std::move(step));
  }

  const Plan& plan_;
  const Playbook& playbook_;
  const plan::ClusterView& view_;
  const NodeOrder node_order_;
  const bool is_temp_node_running_;
  const bool uses_temp_node_;
  const Temp temp_;
  const bool needs_replicas_;
  const plan::LeftOver left_over_;
  const bool has_jetstream_;
  const bool has_template_;
  Steps steps_;
  std::optional<Step> final_step_;
  std::set<std::string> ids_;
};

}  // namespace

Steps compile(const Plan& plan,
              const Playbook& playbook,
              const plan::ClusterView& view,
              Temp temp) {
  const auto used = can_scale_per_server(plan, view) ? playbook : scale_for_whole_run(playbook);
  return StepListBuilder(plan, used, view, temp).build();
}

}  // namespace playbook
