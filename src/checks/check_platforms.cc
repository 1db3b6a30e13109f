// SPDX-License-Identifier: Apache-2.0
#include "checks/for_each_host.h"
#include "checks/host_checks.h"
#include "release/complete_releases.h"

namespace checks {

findings::Findings check_platforms(const Input& input) {
  return for_each_host(input, [&](const plan::Node& node, const platform::Facts& /*facts*/) {
    auto& executor = *input.executors.at(node.name);
    platform::ConfigSummary summary;
    if (const auto& config = input.configs.at(node.name))
      summary = {config->lame_duck().duration, config->jetstream().enabled};
    auto found = executor.audit(summary);
    if (!found) return findings::Findings{host_unreachable(node.name, found.error())};
    const auto& release = input.plan.release_of(node);
    if (!release::is_complete(release, node)) return *found;  // complete_releases() reports it
    const auto staging = executor.audit_release(release);
    findings::append(
        *found,
        staging ? *staging : findings::Findings{host_unreachable(node.name, staging.error())});
    return *found;
  });
}

}  // namespace checks
