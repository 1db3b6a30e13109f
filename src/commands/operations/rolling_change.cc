// SPDX-License-Identifier: Apache-2.0

// Upgrades, downgrades, restarts and host maintenance, which all change one member at a time.
#include "base/first_few.h"
#include "base/text.h"
#include "checks/jetstream_checks.h"
#include "checks/version_checks.h"
#include "commands/advisory_text.h"
#include "commands/known_builds.h"
#include "commands/operations/operation.h"
#include "commands/partial_upgrade.h"
#include "commands/previous_run.h"
#include "commands/release_advice.h"
#include "commands/unfinished_run.h"
#include "output/console.h"
#include "output/overview.h"
#include "platform/for_each_node_parallel.h"
#include "platform/platform.h"
#include "playbook/render.h"

#include <algorithm>

#include <fmt/format.h>

namespace commands {

namespace {

// Returns the distinct changes on the hosts of the nodes that get another release.
std::vector<std::string> host_changes(const Session& session, const Review& review) {
  std::vector<const plan::Node*> nodes;
  for (const auto& step : review.preview.steps.list) {
    if (step.type().effect == playbook::Effect::selects_release)
      nodes.push_back(review.plan.find(step.node));
  }
  return platform::collect_sentences(nodes, [&](const plan::Node& node) {
    return session.executors.at(node.name)->describe_change(review.plan.release_of(node));
  });
}

plan::Plan selected_part(const plan::Plan& plan) {
  auto part = plan;
  std::erase_if(part.nodes, [&](const plan::Node& node) { return !plan.is_selected(node.name); });
  return part;
}

// Names what an upgrade changes: the cluster, or the selected servers.
std::string name_of_upgraded_part(const Review& review) {
  constexpr std::size_t kMaxSelectedServers = 4;
  return servers_left_behind(review).empty()
             ? name_of_cluster(review.plan)
             : base::first_few(review.plan.only, kMaxSelectedServers);
}

class RollingChange final : public Operation {
 public:
  OtherRun other_run() const override { return OtherRun::takes_over; }

  base::Result<void> prepare_playbook(playbook::Playbook& playbook,
                                      const Session& session) const override {
    if (playbook::add_maintenance(playbook, session.source.maintenance)) return {};
    return base::Error(
        base::ErrorCode::invalid,
        "--run, --run-local and --reboot need a playbook that restarts every server, and " +
            playbook.name + " does not");
  }

  int settle(Session& session,
             const run::RunRecord& record,
             bool yes,
             const RunOptions& options) const override {
    return complete_last_restart(session, record, yes, options);
  }

  base::Result<void> verify_names(const Session& session, const Review& review) const override {
    if (!session.source.only_outdated || platform::uses_pod_template(review.plan)) return {};
    return base::Error(base::ErrorCode::invalid, "--outdated applies only to StatefulSet Pods");
  }

  // The preflight checks have verified the cluster's health and membership (I14).
  std::optional<std::string> describe_idle(const Session& session,
                                           const Review& review) const override {
    const auto& plan = review.plan;
    const auto& steps = review.preview.steps;
    if (review.predecessor || review.path.releases.size() > 1 ||
        playbook::release_change_of(steps) == playbook::ReleaseChange::none ||
        !output::other_releases(selected_part(plan), review.now).empty() ||
        std::ranges::any_of(steps.list, [](const auto& step) { return step.type().changes(); }))
      return std::nullopt;
    // Only a run can verify that the problem of a failed upgrade, such as a missing client, is gone.
    const auto previous = find_previous_run(session);
    if (previous && !previous->succeeded() && previous->release == plan.release.version)
      return std::nullopt;
    return fmt::format("Nothing to do: every server{} already runs {}.",
                       !plan.only.empty()              ? " that is selected"
                       : plan.excluded_servers.empty() ? ""
                                                       : " in the plan",
                       plan.release.version);
  }

  std::string overview(const Session& session, const Review& review) const override {
    const auto& settings = session.settings;
    auto on_hosts = host_changes(session, review);
    for (const auto& note : findings::with_id(review.findings, kNoTempNode.id))
      on_hosts.push_back("no temporary node: " + note.what.substr(0, note.what.size() - 1));
    const auto strict = findings::with_id(review.findings, checks::kStrictApi.id);
    const auto mixed = findings::with_id(review.findings, kPartialUpgrade.id);
    // Unlike the preview, the checks know to which accounts the run will have access.
    const output::RunDetails details{
        .releases = versions_of(review.path),
        .omitted_hops = review.path.omissions,
        .pauses = review.path.pauses,
        .kept_online = review.subjects_of(checks::kStreamCopied),
        .offline = review.subjects_of(checks::kShortOutage),
        .host_changes = on_hosts,
        .predecessor = review.predecessor,
        .caution = strict.empty() ? "" : strict.front().what + " " + strict.front().remedy};
    const bool changes_version = !output::other_releases(review.plan, review.now).empty();
    const int width = settings.terminal().width;
    return (settings.verbose
                ? output::wrap(playbook::to_text(review.plan, review.preview, width), width)
                : "") +
           output::overview_of_run(
               review.plan, review.preview, review.now, details, settings.terminal()) +
           output::overview_row("installs", describe_known_builds(session), settings.terminal()) +
           output::overview_row(
               "security", describe_advisory_change(review.advisories()), settings.terminal()) +
           output::overview_row("catalog",
                                changes_version ? describe_unreviewed(details.releases) : "",
                                settings.terminal()) +
           output::overview_row(
               "mixed", mixed.empty() ? "" : mixed.front().what, settings.terminal());
  }

  std::string question(const Review& review) const override {
    const auto& plan = review.plan;
    const auto cluster = name_of_cluster(plan);
    if (playbook::release_change_of(review.preview.steps) == playbook::ReleaseChange::none) {
      return review.playbook == playbook::kRestart
                 ? "Restart " + (plan.only.empty() ? cluster : base::join(plan.only, ", "))
                 : fmt::format("Run the playbook {} on {}", review.playbook, cluster);
    }
    return fmt::format("{} {} to {}",
                       output::is_downgrade(plan, review.now) ? "Downgrade" : "Upgrade",
                       name_of_upgraded_part(review),
                       review.path.releases.back().version);
  }

  std::string result(const Review& review) const override {
    const auto& plan = review.plan;
    const auto cluster = name_of_upgraded_part(review);
    const bool are_several = cluster.contains(", ");
    auto text =
        fmt::format("{} {} {}", cluster, are_several ? "run" : "runs", plan.release.version);
    if (const auto other = output::other_releases(selected_part(plan), review.now); !other.empty())
      text += " (was " + other + ")";
    if (const auto& path = review.path.releases; path.size() > 1)
      text += ", as a step toward " + path.back().version;
    if (!servers_left_behind(review).empty()) text += "; " + describe_servers_left_behind(review);
    if (plan.excluded_servers.empty()) return text;
    return fmt::format(
        "{}; excluded by the plan: {}", text, base::join(plan.excluded_servers, ", "));
  }
};

}  // namespace

const Operation& rolling_change() {
  static const RollingChange operation;
  return operation;
}

}  // namespace commands
