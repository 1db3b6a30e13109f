// SPDX-License-Identifier: Apache-2.0
#include "base/units.h"
#include "checks/host_checks.h"

#include <fmt/core.h>

namespace checks {

namespace {

const findings::Kind kSlowDrain(
    {.id = "slow-drain",
     .severity = findings::Severity::note,
     .why = "The upgrade may take longer than estimated.",
     .explanation = "lame_duck_duration (default 2m) and lame_duck_grace_period (default 10s) in "
                    "the server config control how long draining takes. natsctl waits as long as "
                    "the server needs, but bases its time estimate on policy.drain in the plan.",
     .source = "docs.nats.io/running-a-nats-service/nats_admin/lame_duck_mode"});

}  // namespace

findings::Findings check_drain_time(const Input& input) {
  findings::Findings found;
  const auto& planned = input.plan.policy.drain;
  for (const auto* node : input.nodes) {
    const auto& config = input.configs.at(node->name);
    if (!config) continue;
    const auto own = config->lame_duck();
    if (own.duration <= planned.duration && own.grace <= planned.grace) continue;
    found.push_back(kSlowDrain.at(
        node->name,
        "The server's lame duck mode takes longer than the plan assumes.",
        fmt::format("Set `drain: {{ duration: {}, grace: {} }}` in the plan's policy.",
                    base::format_duration(own.duration),
                    base::format_duration(own.grace))));
  }
  return found;
}

}  // namespace checks
