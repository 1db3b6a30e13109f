// SPDX-License-Identifier: Apache-2.0
#include "checks/version_checks.h"
#include "nats/version.h"

#include <fmt/core.h>

namespace checks {

namespace {

const findings::Kind kWrongPlaybook(
    {.id = "wrong-playbook",
     .severity = findings::Severity::error,
     .why = "The playbook is not made for this change of release.",
     .explanation = "The playbooks `restart` and `config` keep the running release, and "
                    "`downgrade` only goes to an older one. The plan's release.version must "
                    "agree with that."});

const findings::Kind kDowngrade(
    {.id = "downgrade",
     .severity = findings::Severity::note,
     .why = "The servers may need longer to start than this playbook allows.",
     .explanation = "An older release may have to read the whole JetStream store again. The "
                    "playbook `downgrade` allows more time for that, and observes the first "
                    "server for longer."});

}  // namespace

findings::Findings check_release_change(const Input& input) {
  using playbook::ReleaseChange;
  findings::Findings found;
  const auto& planned = input.plan.release.version;
  const auto target = nats::Version::parse(planned);
  for (const auto* node : input.nodes) {
    const auto* sample = input.now.find(node->name);
    if (!sample || !sample->varz || sample->varz->version == planned) continue;
    const auto running = nats::Version::parse(sample->varz->version);
    if (!running || !target) continue;
    const bool is_downgrade = *target < *running;
    const auto what =
        fmt::format("It runs {}, and the plan has {}.", sample->varz->version, planned);
    if (input.release_change == ReleaseChange::none) {
      found.push_back(kWrongPlaybook.at(
          node->name, what, "Set release.version to the running release, or upgrade first."));
    } else if (input.release_change == ReleaseChange::downgrade && !is_downgrade) {
      found.push_back(kWrongPlaybook.at(node->name, what, "Use a playbook for upgrades."));
    } else if (input.release_change == ReleaseChange::any && is_downgrade) {
      found.push_back(kDowngrade.at(node->name, what, "Use --playbook downgrade."));
    }
  }
  return found;
}

}  // namespace checks
