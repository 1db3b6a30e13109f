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
     .why = "The playbook is not made for this change of release.",
     .explanation = "The playbooks `restart` and `reload` keep the running release, and "
                    "`downgrade` only goes to an older one. The plan's release.version must "
                    "agree with that. Only for a StatefulSet, `restart` goes to the release that "
                    "is pending in its template."});

const findings::Kind kHalfUpgraded(
    {.id = "half-upgraded",
     .severity = findings::Severity::error,
     .why = "The servers of a cluster should run different releases only during an upgrade.",
     .explanation = "A restart or a change of the config needs one release on all servers, and "
                    "`natsctl check` without a target checks a restart. An upgrade leaves out "
                    "the servers that run its release already."});

const findings::Kind kPendingRelease(
    {.id = "pending-release",
     .severity = findings::Severity::error,
     .why = "A new Pod would get a release that natsctl has not checked.",
     .explanation = "A new Pod gets the image in the template of its StatefulSet, and a restart "
                    "never writes that template. `natsctl restart --statefulset NAME` plans the "
                    "release that the template has, and checks the rules between the releases."});

const findings::Kind kDowngrade(
    {.id = "downgrade",
     .severity = findings::Severity::note,
     .why = "The servers may need longer to start than this playbook allows.",
     .explanation = "An older release may have to read the whole JetStream store again. The "
                    "playbook `downgrade` allows more time for that, and observes the first "
                    "server for longer."});

// Returns whether a restart alone brings the node to the plan's image.
bool restarts_with_release(const Input& input, const plan::Node& node) {
  const auto* host = input.host(node.name);
  const bool may_only_reload = playbook::operation_of(input.steps).applies_config_edits;
  return host && !host->next_image.empty() && !may_only_reload &&
         host->next_image == input.plan.release_of(node).image;
}

}  // namespace

findings::Findings check_pending_release(const Input& input) {
  const auto has_step = [&](const auto& is_meant) {
    return std::ranges::any_of(input.steps.list, is_meant);
  };
  const bool restarts = has_step([](const auto& step) { return step.type().stops_server(); });
  const bool keeps_release = input.release_change == playbook::ReleaseChange::none;
  // An upgrade that has nothing to do does not correct the template either.
  const bool is_complete_upgrade = !keeps_release && !restarts && has_step([](const auto& step) {
    return step.action == playbook::kVerify;
  });
  if (!(keeps_release && restarts) && !is_complete_upgrade) return {};
  for (const auto* node : input.nodes) {
    const auto* host = input.host(node->name);
    if (!host || !host->running || host->next_image.empty()) continue;
    const auto& planned = input.plan.release_of(*node).image;
    const auto& expected = planned.empty() ? host->running->image : planned;
    if (host->next_image == expected || (!restarts && host->next_image == host->running->image))
      continue;
    return {kPendingRelease.at(
        "",
        fmt::format("The template has the image {}, and the plan {}.", host->next_image, expected),
        "Correct the template, or go to its release with `natsctl restart --statefulset NAME`.")};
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
  for (const auto* node : input.nodes) {
    const auto* sample = input.now.find(node->name);
    if (!sample || !sample->varz || sample->varz->version == planned) continue;
    const auto running = nats::Version::parse(sample->varz->version);
    if (!running || !target) continue;
    const bool is_downgrade = *target < *running;
    const auto what =
        fmt::format("It runs {}, and the plan has {}.", sample->varz->version, planned);
    if (input.release_change == ReleaseChange::none) {
      if (restarts_with_release(input, *node)) continue;
      if (is_half_done) {
        found.push_back(kHalfUpgraded.at(
            node->name,
            fmt::format("It runs {}, and other servers run {}.", sample->varz->version, planned),
            fmt::format("Finish the upgrade with `natsctl upgrade --to {}`.", planned)));
      } else {
        found.push_back(kWrongPlaybook.at(
            node->name, what, "Set release.version to the running release, or upgrade first."));
      }
    } else if (input.release_change == ReleaseChange::downgrade && !is_downgrade) {
      found.push_back(kWrongPlaybook.at(node->name, what, "Use a playbook for upgrades."));
    } else if (input.release_change == ReleaseChange::any && is_downgrade) {
      found.push_back(kDowngrade.at(node->name, what, "Use --playbook downgrade."));
    }
  }
  return found;
}

}  // namespace checks
