// SPDX-License-Identifier: Apache-2.0
#include "checks/cluster_checks.h"
#include "checks/version_facts.h"
#include "cluster/offline_peers.h"
#include "cluster/restart_risks.h"
#include "platform/platform.h"
#include "rules/catalog.h"
#include "rules/release_path.h"

#include <algorithm>

namespace checks {

namespace {

const findings::Kind kPeerRemoved(
    {.id = "peer-removed",
     .severity = findings::Severity::error,
     .why = "A server that starts on the store of a removed peer deletes its streams.",
     .explanation = "The server is stopped and has JetStream enabled, but it is not in the meta "
                    "group. It was probably removed by `natsctl replace` or `natsctl repair "
                    "--remove-peer`."});

bool responds(const cluster::Snapshot& now, const std::string& node) {
  const auto* sample = now.find(node);
  return sample != nullptr && sample->varz;
}

// A faulty server may still serve clients, and streams that have no other replica.
findings::Findings check_remaining_service(const Input& input, const std::string& node) {
  findings::Findings found;
  const auto& plan = input.plan;
  const auto takes_clients = [&](const plan::Node* peer) {
    return peer->name != node && responds(input.now, peer->name);
  };
  if (responds(input.now, node) && plan.excluded_servers.empty() &&
      std::ranges::none_of(plan.nodes_of_cluster(plan.cluster_of(node)), takes_clients))
    found.push_back(cluster::kSingleServer.at(node, "No other server can take its clients."));

  const auto groups = cluster::shared_raft_groups(input.now);
  for (const auto& [key, group] : *groups) {
    if (group.storage() == cluster::Storage::replicated || !group.replica_on(node)) continue;
    if (const auto* risk = cluster::restart_risk(group))
      found.push_back(
          risk->at(cluster::restart_risk_subject(group), "The only replica is on " + node + "."));
  }
  return found;
}

// Pods are exempt: Kubernetes starts them anyway, and a new one may not have joined yet.
bool is_removed_peer(const Input& input, const plan::Node& node) {
  if (responds(input.now, node.name) || platform::uses_pod_template(node)) return false;
  const auto config = input.configs.find(node.name);
  if (config == input.configs.end() || !config->second || !config->second->jetstream().enabled)
    return false;
  std::vector<std::string> peers;
  for (const auto* peer : input.plan.nodes_of_cluster(input.plan.cluster_of(node.name)))
    peers.push_back(peer->name);
  return cluster::is_missing_from_meta_group(input.now, node.name, peers);
}

}  // namespace

findings::Findings check_recovery_restart(const Input& input) {
  const auto& node = *input.plan.find(playbook::members_of(input.steps).front());
  auto found = check_remaining_service(input, node.name);
  if (is_removed_peer(input, node))
    found.push_back(kPeerRemoved.at(
        node.name,
        "The server is stopped, and is not in the JetStream meta group.",
        "Remove it from the plan. If it should join again, start it with an empty store."));

  // The other servers may be on another version, but only a Pod template changes that of this one.
  auto facts = version_facts(input.plan, input.now, input.configs);
  if (!platform::uses_pod_template(node))
    std::erase_if(facts.servers, [&](const auto& server) { return server.name != node.name; });
  findings::append(found, rules::evaluate_upgrade(rules::catalog(), facts));
  return found;
}

}  // namespace checks
