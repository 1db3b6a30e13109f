// SPDX-License-Identifier: Apache-2.0
#include "base/text.h"
#include "checks/preflight.h"
#include "gates/conditions.h"
#include "gates/jetstream_context.h"

#include <set>

#include <fmt/core.h>

namespace checks {

namespace {

using Names = std::vector<std::string>;

// Conditions that waiting does not fix.
const Names kClusterConditions = {"jetstream-enabled",
                                  "meta-leader-agreed",
                                  "meta-peers-match",
                                  "raft-groups-have-leader",
                                  "replicas-complete"};
const Names kNodeConditions = {"offline-accepted", "loss-accepted"};

// Conditions that waiting may fix; a run waits for them before it stops a server.
const Names kGateConditions = {
    "meta-peers-current", "replicas-current", "streams-caught-up", "sources-followed"};

base::Time newest_of(const cluster::Snapshot& now) {
  base::Time newest{};
  for (const auto& [node, sample] : now.nodes)
    newest = std::max(newest, sample.taken);
  return newest;
}

// Returns whether a finding about unavailability is covered by one about loss: a stream whose only
// replica is in memory is both, and accepting the loss accepts the unavailability.
bool is_covered_by_loss(const gates::ConditionResult& result,
                        const std::vector<gates::ConditionResult>& results) {
  const auto stream_of = [](const gates::ConditionResult& one) {
    return one.actual.substr(0, one.actual.find(" has "));
  };
  return result.condition == "offline-accepted" &&
         std::any_of(results.begin(), results.end(), [&](const gates::ConditionResult& other) {
           return other.condition == "loss-accepted" &&
                  other.status == gates::ConditionStatus::not_met &&
                  stream_of(other) == stream_of(result);
         });
}

// Reports the conditions that are not met, with their hints.
void check_conditions(std::vector<Finding>& findings,
                      const plan::Plan& plan,
                      const cluster::Snapshot& now,
                      const Names& conditions,
                      const std::string& node = {}) {
  const playbook::Step step{
      .id = "cluster/preflight", .action = "preflight", .node = node, .args = {}, .gate = {}};
  const cluster::Baseline no_baseline;
  const auto severity = &conditions == &kGateConditions ? Severity::warning : Severity::error;
  const auto results =
      gates::evaluate(conditions, {plan, step, now, no_baseline, newest_of(now), false});
  for (const auto& result : results) {
    if (result.status != gates::ConditionStatus::not_met || is_covered_by_loss(result, results))
      continue;
    if (result.node.empty() && result.actual.starts_with("and ")) {  // "and 95 more"
      findings.push_back({node,
                          result.actual + " like these",
                          node.empty() ? "" : "one pattern can accept all: ACCOUNT/*, or *",
                          severity});
      continue;
    }
    const auto hint = gates::hint_for(result);
    findings.push_back({result.node,
                        result.actual,
                        "expected: " + result.expected + (hint.empty() ? "" : "; " + hint),
                        severity});
  }
}

const nats::MetaCluster* meta_of(const cluster::Sample& sample) {
  const auto* jsz = sample.jetstream ? &sample.jetstream->jsz : nullptr;
  return jsz && jsz->meta_cluster ? &*jsz->meta_cluster : nullptr;
}

bool is_meta_leader(const cluster::Sample& sample) {
  const auto* meta = meta_of(sample);
  return meta && sample.varz && meta->leader == sample.varz->server_name;
}

// Returns the running servers of the meta group that are not in the plan.
std::vector<std::string> not_in_plan(const plan::Plan& plan, const cluster::Snapshot& now) {
  std::set<std::string> names;
  for (const auto& [node, sample] : now.nodes) {
    const auto* meta = meta_of(sample);
    if (meta && !meta->leader.empty()) names.insert(meta->leader);
    if (!is_meta_leader(sample)) continue;
    for (const auto& peer : meta->replicas) {
      if (peer.has_name() && !peer.offline && peer.active < gates::kMaxPeerSilence)
        names.insert(peer.name);
    }
  }
  for (const auto* list : {&plan.nodes, &plan.excluded_nodes}) {
    for (const auto& node : *list)
      names.erase(node.name);
  }
  if (plan.temp_node) names.erase(plan.temp_node->node.name);  // covered by meta-peers-match
  return {names.begin(), names.end()};
}

bool is_pair(const cluster::Snapshot& now) {
  return std::any_of(now.nodes.begin(), now.nodes.end(), [](const auto& node) {
    return is_meta_leader(node.second) && meta_of(node.second)->cluster_size == 2;
  });
}

// Returns whether two samples exist; progress is not visible in a single one.
bool has_two_samples(const cluster::Snapshot& now) {
  return std::all_of(now.nodes.begin(), now.nodes.end(), [](const auto& node) {
    return !node.second.jetstream || node.second.jetstream_before;
  });
}

}  // namespace

std::vector<Finding> check_jetstream(const plan::Plan& plan,
                                     const cluster::Snapshot& now,
                                     playbook::ReleaseChange release) {
  std::vector<Finding> findings;
  for (const auto& [node, sample] : now.nodes) {
    if (cluster::has_jetstream(sample) && !sample.jetstream)
      findings.push_back({node,
                          "the state of its JetStream is unknown: " + sample.error,
                          "try again when its /jsz responds"});
  }
  if (!findings.empty()) return findings;
  if (const auto others = not_in_plan(plan, now); !others.empty()) {
    return {{"",
             fmt::format("the JetStream meta group has servers that are not in the plan: {}",
                         base::join(others, ", ")),
             "add every JetStream server to `nodes`: the quorum of streams cannot be calculated "
             "without all of them; servers that are also in `excluded_servers` are monitored but "
             "not changed"}};
  }
  check_conditions(findings, plan, now, kClusterConditions);
  if (findings.empty() && has_two_samples(now))
    check_conditions(findings, plan, now, kGateConditions);
  const auto& policy = plan.policy;
  if (is_pair(now) && !policy.accept_interruption && !policy.jetstream.accept_api_offline) {
    findings.push_back(
        {"",
         "the JetStream meta group has only two servers: the JetStream API is unavailable while "
         "one restarts",
         "add a third server with JetStream, or set policy.jetstream.accept_api_offline: true"});
  }
  for (const auto& node : plan.nodes) {
    const auto* sample = now.find(node.name);
    const bool is_upgraded = release != playbook::ReleaseChange::none && sample && sample->varz &&
                             sample->varz->version == plan.release.version;
    if (!is_upgraded) check_conditions(findings, plan, now, kNodeConditions, node.name);
  }
  return findings;
}

}  // namespace checks
