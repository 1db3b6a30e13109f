// SPDX-License-Identifier: Apache-2.0
#include "commands/partial_upgrade.h"

#include "base/first_few.h"
#include "base/shell.h"
#include "base/text.h"
#include "output/overview.h"
#include "plan/pod_order.h"
#include "platform/audit.h"

#include <algorithm>
#include <optional>

#include <fmt/core.h>

namespace commands {

const findings::Kind kPartialUpgrade(
    {.id = "partial-upgrade",
     .severity = findings::Severity::note,
     .why = "A cluster should run mixed versions only during an upgrade.",
     .explanation =
         "With --only, the other servers keep their version, with its bugs and advisories. Streams "
         "and clients move between all servers, so applications must not use features of the new "
         "version yet. natsctl refuses to restart or reload a half-upgraded cluster, except to "
         "recover a faulty server. Any known problem of the two versions in one cluster is a "
         "separate "
         "finding, and lasts until the last server is upgraded."});

namespace {

constexpr std::size_t kMaxServersLeftBehind = 4;

const findings::Kind kCannotUpgradePart(
    {.id = "cannot-upgrade-part",
     .severity = findings::Severity::error,
     .why = "The servers that --only leaves out could not safely stay as they are.",
     .explanation =
         "Kubernetes can keep only the lowest-numbered Pods of a StatefulSet on their version, and "
         "none if you have set the update strategy OnDelete. A path with intermediate versions "
         "would "
         "leave servers more than one step apart, so use --deadline and `natsctl resume` to spread "
         "it "
         "over several windows. And a server that an unfinished run was changing may start the new "
         "version at any time."});

bool runs_target(const Review& review, const std::string& member) {
  const auto* sample = review.now.find(member);
  return sample != nullptr && sample->varz &&
         sample->varz->version == review.path.releases.back().version;
}

// Returns an error if the member is a Pod that Kubernetes could not keep on its version.
std::optional<findings::Finding> check_pod_can_stay(const Review& review, const std::string& name) {
  const auto& plan = review.plan;
  const auto is_done = [&](const std::string& member) { return runs_target(review, member); };
  std::vector<std::string> pods;
  for (const auto& node : plan.nodes) {
    if (plan::share_stateful_set(node, *plan.find(name)) && !is_done(node.name))
      pods.push_back(node.name);
  }
  const auto is_selected = [&](const std::string& pod) { return plan.is_selected(pod); };
  const auto selected = std::ranges::count_if(pods, is_selected);
  if (selected == 0) return std::nullopt;
  if (!findings::with_id(review.findings, platform::kPodNotHeld.id).empty()) {
    return kCannotUpgradePart.at(
        name,
        "With the update strategy OnDelete, an eviction would change this Pod's version.",
        "Select the whole StatefulSet, or set its update strategy to RollingUpdate.");
  }

  plan::sort_pods(pods, plan, is_done);
  if (std::none_of(std::ranges::find(pods, name), pods.end(), is_selected)) return std::nullopt;
  pods.resize(static_cast<std::size_t>(selected));
  return kCannotUpgradePart.at(
      name,
      "Kubernetes can keep only the lowest-numbered Pods on an earlier version.",
      fmt::format("Begin with --only {}.", base::shell_word(base::join(pods, ","))));
}

}  // namespace

base::Result<void> select_members(plan::Plan& plan, const std::vector<std::string>& names) {
  std::vector<std::string> members;
  for (const auto& node : plan.nodes)
    members.push_back(node.name);
  for (const auto& name : names) {
    const auto cluster = name.ends_with("/*") ? name.substr(0, name.size() - 2) : name;
    const auto nodes =
        plan.is_member(name) ? std::vector{plan.find(name)} : plan.nodes_of_cluster(cluster);
    if (nodes.empty()) {
      const auto clusters = plan.clusters();
      return base::Error(
          base::ErrorCode::invalid,
          fmt::format(
              "--only: unknown server {}; the servers are {}{}",
              name,
              base::join(members, ", "),
              clusters.size() > 1 ? ", and the clusters are " + base::join(clusters, ", ") : ""));
    }
    for (const auto* node : nodes) {
      if (!std::ranges::contains(plan.only, node->name)) plan.only.push_back(node->name);
    }
  }
  return {};
}

std::vector<std::string> servers_left_behind(const Review& review) {
  if (playbook::release_change_of(review.preview.steps) == playbook::ReleaseChange::none) return {};
  std::vector<std::string> names;
  for (const auto& node : review.plan.nodes) {
    if (!review.plan.is_selected(node.name) && !runs_target(review, node.name))
      names.push_back(node.name);
  }
  return names;
}

std::string describe_servers_left_behind(const Review& review) {
  const auto names = servers_left_behind(review);
  auto left = review.plan;
  std::erase_if(left.nodes,
                [&](const auto& node) { return !std::ranges::contains(names, node.name); });
  const auto versions = output::other_releases(left, review.now);
  return fmt::format("{} {} on {}",
                     base::first_few(names, kMaxServersLeftBehind),
                     names.size() == 1 ? "stays" : "stay",
                     versions.empty() ? "the current version" : versions);
}

findings::Findings check_partial_upgrade(const Review& review) {
  const auto& plan = review.plan;
  const auto left = servers_left_behind(review);
  if (left.empty()) return {};
  if (review.path.releases.size() > 1) {
    return {kCannotUpgradePart.at(
        {},
        fmt::format("The path to {} leads through {}.",
                    review.path.releases.back().version,
                    plan.release.version),
        fmt::format("Upgrade all servers to {} first.", plan.release.version))};
  }

  findings::Findings found;
  for (const auto& name : left) {
    if (auto error = check_pod_can_stay(review, name)) {
      found.push_back(*std::move(error));
    } else if (review.predecessor && review.predecessor->node_in_progress == name) {
      found.push_back(kCannotUpgradePart.at(
          name, "An unfinished run was changing this server.", "Add it to --only."));
    }
  }
  if (!found.empty()) return found;
  return {kPartialUpgrade.at(
      {},
      fmt::format(
          "{}. Until the rest is upgraded, applications must not use new features of {}, and "
          "natsctl refuses restarts and reloads.",
          describe_servers_left_behind(review),
          plan.release.version),
      "Finish the upgrade soon, with the same command without --only.")};
}

}  // namespace commands
