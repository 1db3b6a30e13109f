// SPDX-License-Identifier: Apache-2.0
#include "base/first_few.h"
#include "checks/host_checks.h"
#include "cluster/affected_groups.h"
#include "plan/temp_node.h"
#include "platform/for_each_node_parallel.h"
#include "platform/machine.h"
#include "playbook/maintenance.h"

#include <mutex>

#include <fmt/core.h>

namespace checks {

namespace {

const findings::Kind kCannotRunCommand(
    {.id = "cannot-run-command",
     .severity = findings::Severity::error,
     .why = "The --run command cannot be executed for this server.",
     .explanation =
         "--run works only on the local host or on hosts reached over ssh. --run-local runs a "
         "command locally, replacing {host} with the name of the server's machine."});

const findings::Kind kRebootNeedUnknown(
    {.id = "reboot-need-unknown",
     .severity = findings::Severity::risk,
     .why = "natsctl will reboot the host, although it may not need a reboot.",
     .explanation =
         "--reboot=if-required skips a reboot only if the host says that it needs none. "
         "`needs-restarting -r` says so on dnf and yum hosts. With zypper, or with a kernel hook "
         "that creates /run/reboot-required, the absence of the flag file does. Any other host "
         "could keep running an outdated kernel unnoticed, so natsctl reboots it."});

findings::Findings check_reboot_need(const plan::Node& node) {
  const auto boot = platform::read_boot(node);
  if (!boot) return {host_unreachable(node.name, boot.error())};
  if (boot->need != platform::RebootNeed::unknown) return {};
  return {kRebootNeedUnknown.at(
      node.name,
      fmt::format("The host cannot say whether it needs a reboot: {}.", boot->why_unknown),
      "Fix that on the host, or pass --reboot to reboot every host.")};
}

std::vector<const plan::Node*> servers_on_host_of(const plan::Plan& plan, const plan::Node& node) {
  std::vector<const plan::Node*> servers;
  for (const auto* list : {&plan.nodes, &plan.excluded_nodes}) {
    for (const auto& other : *list) {
      if (other.executor.host_name() == node.executor.host_name()) servers.push_back(&other);
    }
  }
  return servers;
}

findings::Findings check_reboot(const Input& input, const plan::Node& node) {
  findings::Findings found;
  for (const auto* server : servers_on_host_of(input.plan, node)) {
    const auto* sample = input.now.find(server->name);
    const auto store = sample && sample->jetstream ? sample->jetstream->jsz.config.store_dir : "";
    const auto audit = platform::audit_reboot(*server, store);
    findings::append(
        found, audit ? *audit : findings::Findings{host_unreachable(server->name, audit.error())});
  }
  if (found.empty()) found = check_quorum_without_host(input.plan, node, input.now);
  if (plan::is_watched_through_temp_node(input.plan))
    found.push_back(platform::kCannotReboot.at(
        {},
        "natsctl monitors the servers only through the temporary node, which a reboot would stop.",
        "Enable a monitoring port on the servers, or pass system account credentials."));
  return found;
}

}  // namespace

findings::Findings check_quorum_without_host(const plan::Plan& plan,
                                             const plan::Node& node,
                                             const cluster::Snapshot& now) {
  constexpr std::size_t kMaxNames = 3;
  std::set<std::string> servers;
  for (const auto* server : servers_on_host_of(plan, node))
    servers.insert(server->name);
  const auto groups = cluster::groups_without_quorum(now, servers);
  if (groups.empty()) return {};
  return {platform::kCannotReboot.at(
      node.name,
      fmt::format("Stopping {} on host {} would leave {} without a quorum.",
                  base::first_few({servers.begin(), servers.end()}, kMaxNames),
                  node.executor.host_name(),
                  base::first_few(groups, kMaxNames)),
      "Spread the servers and their replicas over more hosts.")};
}

findings::Findings check_maintenance(const Input& input) {
  findings::Findings found;
  std::vector<const plan::Node*> rebooted;
  std::set<std::string> only_if_required;
  for (const auto& step : input.steps.list) {
    if (!step.type().maintains_host || !input.host(step.node)) continue;
    const auto* node = input.plan.find(step.node);
    if (step.type().restarts_member()) rebooted.push_back(node);
    if (step.args.contains(playbook::kIf)) only_if_required.insert(node->name);
    if (const auto why = platform::find_command_blocker(*node);
        step.args.contains(playbook::kRun) && !why.empty())
      found.push_back(kCannotRunCommand.at(node->name, why + ".", "Use --run-local."));
  }

  std::map<std::string, findings::Findings> by_node;
  std::mutex mutex;
  platform::for_each_node_parallel(rebooted, [&](const plan::Node& node) {
    auto some = check_reboot(input, node);
    if (some.empty() && only_if_required.contains(node.name)) some = check_reboot_need(node);
    const std::lock_guard guard(mutex);
    by_node[node.name] = std::move(some);
  });
  for (const auto& [node, some] : by_node)
    findings::append(found, some);
  return found;
}

}  // namespace checks
