// SPDX-License-Identifier: Apache-2.0
#include "checks/for_each_host.h"
#include "checks/host_checks.h"
#include "platform/audit.h"
#include "platform/platform.h"
#include "release/complete_releases.h"

namespace checks {

findings::Findings check_orchestrators(const Input& input) {
  auto found = for_each_host(input, [&](const plan::Node& node, const platform::Facts& /*facts*/) {
    auto audit = platform::audit_orchestrator(node);
    return audit ? *audit : findings::Findings{host_unreachable(node.name, audit.error())};
  });
  if (input.phase != CheckPhase::before_replacement) return found;
  // The run also stops the server that is being replaced, unless its host is already gone.
  for (const auto& leaving : input.plan.excluded_nodes) {
    if (auto audit = platform::audit_orchestrator(leaving)) findings::append(found, *audit);
  }
  return found;
}

findings::Findings check_platforms(const Input& input) {
  return for_each_host(input, [&](const plan::Node& node, const platform::Facts& /*facts*/) {
    auto& executor = *input.executors.at(node.name);
    platform::ConfigSummary summary;
    if (const auto& config = input.configs.at(node.name))
      summary = {config->lame_duck().duration, config->jetstream().enabled, config->pid_file()};
    auto found = executor.audit(summary);
    return found ? *found : findings::Findings{host_unreachable(node.name, found.error())};
  });
}

findings::Findings check_staging(const Input& input) {
  return for_each_host(input, [&](const plan::Node& node, const platform::Facts& /*facts*/) {
    const auto& release = input.plan.release_of(node);
    // complete_releases() reports a missing image. Hosts are audited even for a plain restart.
    if (platform::traits_of(node.executor).uses_images && !release::is_complete(release, node))
      return findings::Findings();
    auto found = input.executors.at(node.name)->audit_release(release);
    return found ? *found : findings::Findings{host_unreachable(node.name, found.error())};
  });
}

}  // namespace checks
