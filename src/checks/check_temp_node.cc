// SPDX-License-Identifier: Apache-2.0
#include "checks/host_checks.h"
#include "checks/port_in_use.h"
#include "cluster/temp_node_access.h"
#include "config/temp_node_config.h"
#include "net/dialer.h"
#include "net/reachability.h"
#include "platform/audit.h"
#include "platform/platform.h"
#include "playbook/playbook.h"
#include "release/complete_releases.h"

#include <algorithm>

#include <fmt/core.h>

namespace checks {

namespace {

const findings::Kind kTempNodeRunning(
    {.id = "temp-node-running",
     .severity = findings::Severity::error,
     .why = "Clients could still connect there with the old users, permissions and certificates.",
     .explanation = "The temporary node runs with a copy of a member's config, which a reload does "
                    "not update. The other servers advertise the node to their clients, so a "
                    "removed user would keep its access. A node that was added with --access-only "
                    "has none of your users, and does not prevent a reload."});

findings::Findings check_temp_node_before_reload(const Input& input) {
  const auto& temp = input.plan.temp_node;
  const auto* sample = temp ? input.now.find(temp->node.name) : nullptr;
  if (!playbook::operation_of(input.steps).applies_config_edits || sample == nullptr ||
      !sample->varz || cluster::is_access_only(*sample))
    return {};
  return {kTempNodeRunning.at(temp->node.name,
                              "The temporary node is running, and would keep its old config.",
                              "Remove it with natsctl remove-temp-node, and then reload.")};
}

findings::Findings check_temp_host(const plan::Node& node, platform::Executor& executor) {
  const auto facts = executor.facts();
  if (!facts) return {host_unreachable(node.name, facts.error())};
  // The temporary node is already running, so its ports are expected to be in use.
  if (facts->running && !facts->running->release.empty()) return {};

  const bool has_own_network = platform::traits_of(node.executor).has_own_network;
  findings::Findings found;
  // Do not audit an unrelated process on the node's port. The conflict is reported below.
  if (has_own_network || !facts->running) {
    const auto audit = executor.audit({});
    found = audit ? *audit : findings::Findings{host_unreachable(node.name, audit.error())};
  }
  if (has_own_network) return found;

  if (!facts->may_write) found.push_back(directory_not_writable(node));
  for (const auto& address : {node.client, node.route, node.monitor}) {
    if (!address) continue;
    if (address != node.route &&
        net::is_certainly_out_of_reach(net::with_host_zone(address, node.executor)))
      found.push_back(port_closed(node, address.port));
    if (!is_in_use(address, node, *facts)) continue;
    found.push_back(
        kPortInUse.at(node.name,
                      fmt::format("Another process is listening on {}.", address.text()),
                      "Stop that process, or choose another port in temp_node."));
  }
  return found;
}

// A temporary Pod does not get the certificates that init containers or sidecars provide.
findings::Findings check_temp_certificates(const Input& input, const std::string& temp_config) {
  const auto& temp = *input.plan.temp_node;
  const auto model = input.configs.find(temp.copy_from);
  if (model == input.configs.end() || !model->second) return {};
  for (const auto& file : model->second->tls_files()) {
    if (!temp_config.contains(file)) continue;
    const auto text = input.executors.at(temp.node.name)->read_file(file);
    if (!text && text.error().code == base::ErrorCode::inconclusive)
      return {platform::kTempNodeNotCreated.at(temp.node.name, text.error().what + ".")};
  }
  return {};
}

}  // namespace

findings::Findings check_temp_node(const Input& input) {
  if (auto found = check_temp_node_before_reload(input);
      !found.empty() || input.phase == CheckPhase::before_reload)
    return found;

  const auto& temp = input.plan.temp_node;
  const auto added = std::ranges::find_if(
      input.steps.list, [](const playbook::Step& step) { return step.type().adds_temp_node(); });
  if (!temp || added == input.steps.list.end()) return {};
  const auto& node = temp->node;
  auto found = check_temp_host(node, *input.executors.at(node.name));

  const bool is_pod = platform::uses_pod_template(input.plan);
  // Unreadable configs have their own finding, which can be accepted only for Pods.
  const bool has_configs =
      std::ranges::all_of(input.configs, [](const auto& named) { return bool(named.second); });
  findings::Findings of_config;
  const auto config = playbook::is_access_only(*added)
                          ? config::write_access_config(input.plan, input.configs, &of_config)
                          : config::write_temp_config(input.plan, input.configs, &of_config);

  const bool lacks_acceptance = !config && !config.error().risks.empty();
  if (config || (lacks_acceptance && temp->use != plan::TempNode::Use::automatic)) {
    findings::append(found, std::move(of_config));
  } else if (lacks_acceptance) {
    // A best-effort temporary node is skipped rather than prompting the operator again (I29).
    const auto risk = findings::blocking(of_config, input.plan.policy.accept).front();
    found.push_back(platform::kTempNodeNotCreated.at(
        node.name,
        risk.what,
        fmt::format(
            "If the temporary node should be allowed to read these files, accept the {} risk.",
            risk.id)));
  } else if (has_configs || is_pod) {
    found.push_back(platform::kTempNodeNotCreated.at(
        node.name,
        fmt::format("The temporary node's config cannot be created: {}.", config.error().what)));
  }

  if (config && is_pod) findings::append(found, check_temp_certificates(input, *config));
  if (const auto release = release::release_of_temp(input.plan); !release) {
    found.push_back(platform::kWrongRelease.at(
        node.name,
        fmt::format("temp_node.binary failed to run: {}.", release.error().what),
        "Point temp_node.binary at a nats-server binary."));
  }
  return found;
}

}  // namespace checks
