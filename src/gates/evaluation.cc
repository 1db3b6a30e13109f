// SPDX-License-Identifier: Apache-2.0
#include "gates/evaluation.h"

#include "base/text.h"
#include "cluster/offline_peers.h"
#include "cluster/snapshot_summary.h"
#include "playbook/replacement.h"

#include <algorithm>

#include <fmt/core.h>

namespace gates {

std::string ConditionResult::sentence() const {
  auto text = condition;
  if (!node.empty()) text += ": " + node;
  text += ": " + actual;
  if (status != ConditionStatus::met && !expected.empty()) text += ", expected " + expected;
  return text;
}

FreshSample fresh_sample(const GateContext& context, const std::string& node) {
  const auto* sample = context.now.find(node);
  if (!sample) return {nullptr, "no sample yet"};
  const auto age = context.time - sample->taken;
  if (age > context.plan.policy.gates.max_sample_age) {
    return {nullptr,
            fmt::format("last seen {}s ago", std::chrono::ceil<std::chrono::seconds>(age).count())};
  }
  if (!sample->varz) {
    return {nullptr, sample->error.empty() ? "no response" : sample->error};
  }
  return {sample, {}};
}

std::vector<const plan::Node*> target_nodes(const GateContext& context) {
  const bool temp_is_gone = context.plan.temp_node &&
                            context.step.node == context.plan.temp_node->node.name &&
                            !context.temp_node_expected;
  const auto* node =
      context.step.node.empty() || temp_is_gone ? nullptr : context.plan.find(context.step.node);
  if (node) return {node};
  std::vector<const plan::Node*> members;
  for (const auto& member : context.plan.nodes)
    members.push_back(&member);
  return members;
}

std::vector<const plan::Node*> expected_nodes(const GateContext& context) {
  std::vector<const plan::Node*> nodes;
  for (const auto* list : {&context.plan.nodes, &context.plan.excluded_nodes}) {
    for (const auto& node : *list)
      nodes.push_back(&node);
  }
  const auto replacement = playbook::replacement_of(context.step);
  std::erase_if(nodes, [&](const plan::Node* node) {
    const bool is_ahead = std::ranges::contains(replacement.ahead, node->name);
    return (is_ahead && cluster::has_left_meta_group(context.now, node->name)) ||
           ((is_ahead || node->name == replacement.leaving) && !fresh_sample(context, node->name));
  });
  if (context.temp_node_expected && context.plan.temp_node)
    nodes.push_back(&context.plan.temp_node->node);
  return nodes;
}

std::vector<const plan::Node*> cluster_nodes(const GateContext& context, const std::string& node) {
  auto nodes = expected_nodes(context);
  const auto& cluster = context.plan.cluster_of(node);
  std::erase_if(nodes,
                [&](const auto* other) { return context.plan.cluster_of(*other) != cluster; });
  return nodes;
}

namespace {

// The gate of a restart, or of the revert of a reload, must not fail because of a peer (I38).
bool judges_own_server(const playbook::Step& step) {
  return step.type().restarts_member() || (step.is_undo() && !step.node.empty() &&
                                           step.type().effect == playbook::Effect::reloads_config);
}

}  // namespace

bool is_ignored_node(const GateContext& context, const std::string& node) {
  if (!judges_own_server(context.step) || node == context.step.node) return false;
  return !fresh_sample(context, node) || cluster::diagnose(context.now, node).is_unavailable();
}

std::vector<cluster::Diagnosis> find_unavailable_peers(const GateContext& context) {
  std::vector<cluster::Diagnosis> peers;
  for (const auto* node : expected_nodes(context)) {
    if (node->name == context.step.node) continue;
    if (auto peer = cluster::diagnose(context.now, node->name); peer.is_unavailable())
      peers.push_back(std::move(peer));
  }
  return peers;
}

bool evaluates_route(const GateContext& context, const std::string& one, const std::string& other) {
  if (!judges_own_server(context.step)) return true;
  const auto& started = context.step.node;
  return (one == started || other == started) && !is_ignored_node(context, one) &&
         !is_ignored_node(context, other);
}

std::vector<const plan::Node*> responsive_nodes(const GateContext& context) {
  auto nodes = expected_nodes(context);
  std::erase_if(nodes, [&](const auto* node) { return is_ignored_node(context, node->name); });
  return nodes;
}

void ConditionResults::met(const std::string& node, const std::string& actual) {
  results_.push_back({condition_, node, ConditionStatus::met, actual, {}});
}

void ConditionResults::not_met(const std::string& node,
                               const std::string& actual,
                               const std::string& expected,
                               const std::string& hint) {
  results_.push_back({condition_, node, ConditionStatus::not_met, actual, expected, hint});
}

void ConditionResults::not_accepted(const std::string& node,
                                    const std::string& actual,
                                    const std::string& expected,
                                    std::vector<std::string> risks,
                                    const std::string& hint) {
  not_met(node, actual, expected, hint);
  results_.back().risks = std::move(risks);
}

void ConditionResults::blame_change() {
  results_.back().blames_change = true;
}

void ConditionResults::unknown(const std::string& node,
                               const std::string& actual,
                               const std::string& expected) {
  results_.push_back({condition_, node, ConditionStatus::unknown, actual, expected});
}

void ConditionResults::add(const std::string& node,
                           bool is_met,
                           const std::string& actual,
                           const std::string& expected) {
  results_.push_back({condition_,
                      node,
                      is_met ? ConditionStatus::met : ConditionStatus::not_met,
                      actual,
                      expected});
}

void ConditionResults::add(ConditionResult result) {
  result.condition = condition_;
  results_.push_back(std::move(result));
}

Condition blaming_change(Condition condition) {
  condition.blames_change = true;
  return condition;
}

std::string join_names(const std::vector<std::string>& names) {
  return names.empty() ? "none" : base::join(names, ", ");
}

std::vector<std::string> missing_routes(const GateContext& context,
                                        const cluster::Sample& from,
                                        const std::vector<const plan::Node*>& expected) {
  const auto peer_ids = cluster::route_peers(from);
  std::vector<std::string> missing;
  for (const auto* peer : expected) {
    if (peer->name == from.node) continue;
    const auto* other = context.now.find(peer->name);
    const bool has_route = other && other->varz && peer_ids.contains(other->varz->server_id);
    if (!has_route) missing.push_back(peer->name);
  }
  return missing;
}

}  // namespace gates
