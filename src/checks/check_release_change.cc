// SPDX-License-Identifier: Apache-2.0
#include "checks/version_checks.h"
#include "nats/version.h"
#include "playbook/operation_type.h"
#include "playbook/reload.h"

#include <algorithm>

#include <fmt/format.h>

namespace checks {

namespace {

const findings::Kind kWrongPlaybook(
    {.id = "wrong-playbook",
     .severity = findings::Severity::error,
     .why = "The playbook does not support this version change.",
     .explanation = "The `restart` and `reload` playbooks keep the current version, and "
                    "`downgrade` only moves to an older one. release.version in the plan must be "
                    "consistent with the playbook. The exception is a StatefulSet, where `restart` "
                    "rolls out the version pending in the Pod template."});

const findings::Kind kHalfUpgraded(
    {.id = "half-upgraded",
     .severity = findings::Severity::error,
     .why = "A cluster should run mixed versions only during an upgrade.",
     .explanation =
         "A restart or config change requires all servers to run the same version. The same "
         "applies to `natsctl check` without a target version, because it then runs the checks for "
         "a restart. An upgrade skips servers that already run the target version."});

const findings::Kind kPendingVersion(
    {.id = "pending-version",
     .severity = findings::Severity::error,
     .why = "New Pods would run a version that natsctl has not checked.",
     .explanation = "A new Pod uses the image in the StatefulSet's Pod template, which a restart "
                    "never modifies. `natsctl restart --statefulset NAME` targets the version in "
                    "the template and checks that it is compatible with the current one."});

const findings::Kind kDowngrade(
    {.id = "downgrade",
     .severity = findings::Severity::risk,
     .why = "This is a downgrade, and an older version may not read all JetStream data.",
     .explanation =
         "An unexpected downgrade usually comes from a plan or Pod template that was not updated "
         "after the last upgrade. A plan without release.version cannot go stale.\n\nTo downgrade "
         "on purpose, use --playbook downgrade. It allows time for the older version to rescan the "
         "JetStream store, and observes the first server for longer. Rollbacks do not raise this "
         "risk, nor does reverting the Pod template of an unfinished rollout."});

// Returns whether a restart alone brings the node to the plan's image.
bool restarts_with_release(const Input& input, const plan::Node& node) {
  const auto* host = input.host(node.name);
  const bool may_only_reload = playbook::operation_of(input.steps).applies_config_edits;
  return host && !host->next_image.empty() && !may_only_reload &&
         host->next_image == input.plan.release_of(node).image;
}

}  // namespace

findings::Findings check_pending_release(const Input& input) {
  const auto has_step = [&](const auto& is_selected) {
    return std::ranges::any_of(input.steps.list, is_selected);
  };
  const bool restarts = has_step([](const auto& step) { return step.type().stops_server(); });
  const bool keeps_release = input.release_change == playbook::ReleaseChange::none;
  // An upgrade with no servers left to restart does not update the template either.
  const bool is_complete_upgrade = !keeps_release && !restarts && has_step([](const auto& step) {
    return step.action == playbook::kVerify;
  });
  if (!(keeps_release && restarts) && !is_complete_upgrade) return {};
  // check_release_change() reports the Pods that a partial upgrade holds on their version.
  const bool is_half_upgraded = std::ranges::any_of(
      input.nodes, [&](const auto* node) { return restarts_with_release(input, *node); });

  for (const auto* node : input.nodes) {
    const auto* host = input.host(node->name);
    if (!host || !host->running || host->next_image.empty()) continue;
    const auto& planned = input.plan.release_of(*node).image;
    const auto& expected = planned.empty() ? host->running->image : planned;
    const bool keeps_image = host->next_image == host->running->image;
    if (host->next_image == expected || (keeps_image && (!restarts || is_half_upgraded))) continue;
    return {kPendingVersion.at(
        "",
        fmt::format("The Pod template has the image {}, but the plan expects {}.",
                    host->next_image,
                    expected),
        "Fix the Pod template, or roll it out with `natsctl restart --statefulset NAME`.")};
  }
  return {};
}

findings::Findings check_release_change(const Input& input) {
  using playbook::ReleaseChange;
  findings::Findings found;
  const auto& planned = input.plan.release.version;
  const auto target = nats::Version::parse(planned);
  const bool is_half_done = std::ranges::any_of(input.now.nodes, [&](const auto& node) {
    return node.second.varz && node.second.varz->version == planned;
  });
  // A rollout that failed at the last Pod has left no server on the previous version.
  const bool takes_over = input.plan.policy.accept.mentions("unfinished-run");

  for (const auto* node : input.nodes) {
    const auto* sample = input.now.find(node->name);
    if (!sample || !sample->varz || sample->varz->version == planned) continue;
    const auto running = nats::Version::parse(sample->varz->version);
    if (!running || !target) continue;

    const bool is_downgrade = *target < *running;
    const auto what = fmt::format(
        "The server runs {}, but the plan specifies {}.", sample->varz->version, planned);
    if (input.release_change == ReleaseChange::none) {
      if (restarts_with_release(input, *node)) {
        if (is_downgrade && (input.is_proposal || (!is_half_done && !takes_over)))
          found.push_back(
              kDowngrade.at(node->name,
                            fmt::format("The server runs {}, but the Pod template has {}.",
                                        sample->varz->version,
                                        planned),
                            "If that is not intended, correct the Pod template."));
      } else if (is_half_done) {
        found.push_back(kHalfUpgraded.at(
            node->name,
            fmt::format(
                "The server runs {}, but other servers run {}.", sample->varz->version, planned),
            fmt::format("Finish the upgrade with `natsctl upgrade --to {}`.", planned)));
      } else {
        found.push_back(kWrongPlaybook.at(
            node->name, what, "Set release.version to the running version, or upgrade first."));
      }
    } else if (input.release_change == ReleaseChange::downgrade && !is_downgrade) {
      found.push_back(kWrongPlaybook.at(node->name, what, "Use an upgrade playbook."));
    } else if (input.release_change == ReleaseChange::any && is_downgrade) {
      found.push_back(kDowngrade.at(
          node->name, what, "Correct the target version, or use --playbook downgrade."));
    }
  }
  return found;
}

}  // namespace checks
