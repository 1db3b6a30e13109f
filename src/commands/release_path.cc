// SPDX-License-Identifier: Apache-2.0
#include "commands/release_path.h"

#include "base/text.h"
#include "commands/session.h"
#include "release/release_download.h"
#include "rules/catalog.h"
#include "rules/evaluate_rules.h"
#include "rules/release_path.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

namespace commands {

namespace {

const findings::Kind kInvalidUpgradePath(
    {.id = "invalid-upgrade-path",
     .severity = findings::Severity::error,
     .why = "An upgrade path must go from older versions to newer ones.",
     .explanation =
         "--via and release.via list the intermediate versions on the way to the target. Each must "
         "be older than the target. natsctl skips versions that the servers are already past."});

bool has_error(const findings::Findings& found) {
  return std::ranges::any_of(
      found, [](const auto& finding) { return finding.severity == findings::Severity::error; });
}

// Returns the hops of release.via that are still ahead.
rules::Hops given_hops(const plan::Release& target,
                       const rules::Facts& facts,
                       findings::Findings& found) {
  const auto running = rules::running_releases(facts);
  const auto last = nats::Version::parse(target.version);
  std::set<nats::Version> hops;
  for (const auto& name : *target.via) {
    const auto hop = nats::Version::parse(name);
    if (!hop || !last || *hop > *last) {
      found.push_back(kInvalidUpgradePath.at(
          {},
          fmt::format("{} is newer than the target {}.", name, target.version),
          "Remove this version from the upgrade path."));
    } else if (*hop < *last && !running.empty() && *hop > *running.begin() &&
               *hop >= *running.rbegin()) {
      hops.insert(*hop);
    }
  }
  return {hops.begin(), hops.end()};
}

plan::Release release_of_hop(const nats::Version& hop, const plan::Release& target) {
  return {.version = hop.text(), .binary = {}, .sha256 = {}, .mirror = target.mirror};
}

// Returns the candidates for intermediate versions, or an error that explains why there are none.
base::Result<std::vector<nats::Version>> candidates_for(const plan::Release& target) {
  const auto lack = [](std::string why) {
    return base::Error(base::ErrorCode::not_found, std::move(why));
  };
  if (!target.binary.empty()) return lack("a binary was specified");
  if (!target.image.empty() || !target.image_archive.empty()) return lack("an image was specified");
  auto download = download_options();
  download.mirror = target.mirror;
  return release::list_releases(download);
}

rules::Hops computed_hops(const plan::Release& target,
                          const rules::Facts& facts,
                          const CheckRelease& check,
                          std::string& omissions) {
  const auto& catalog = rules::catalog();
  const auto recommended = rules::recommended_hops(catalog, facts);
  if (recommended.empty()) return {};

  const auto listed = candidates_for(target);
  auto cause = listed ? "not on the download mirror" : listed.error().what;
  auto hops = listed ? rules::hops_among(catalog, facts, *listed) : rules::Hops();
  std::erase_if(hops, [&](const nats::Version& hop) {
    const bool fails = has_error(check(release_of_hop(hop, target)));
    if (fails) cause = fmt::format("pass --via {} to see why", hop.text());
    return fails;
  });

  std::vector<std::string> omitted;
  for (const auto& hop : recommended) {
    if (std::ranges::count(hops, rules::series_number(hop), rules::series_number) == 0)
      omitted.push_back(hop.text());
  }
  if (!omitted.empty())
    omissions = fmt::format("skipping {}: {}", base::join(omitted, ", "), cause);
  return hops;
}

}  // namespace

ReleasePath choose_path(const plan::Plan& plan,
                        const rules::Facts& facts,
                        const CheckRelease& check) {
  const auto& target = plan.release;
  ReleasePath path;
  const auto hops = target.via ? given_hops(target, facts, path.findings)
                               : computed_hops(target, facts, check, path.omissions);
  for (const auto& hop : hops)
    path.releases.push_back(release_of_hop(hop, target));
  path.releases.push_back(target);

  if (const auto running = rules::running_releases(facts);
      !running.empty() && rules::has_clustered_jetstream(facts)) {
    auto previous = running.begin()->text();
    for (const auto& hop : hops)
      path.pauses += rules::time_to_settle(std::exchange(previous, hop.text()), hop.text());
  }

  for (std::size_t i = 1; i < path.releases.size(); ++i) {
    const auto& release = path.releases[i];
    const auto hop = rules::facts_of_hop(facts, path.releases[i - 1].version, release.version);
    findings::append(path.findings, rules::evaluate_upgrade(rules::catalog(), hop));
    // Automatically chosen hops have already passed this check.
    if (target.via || i == hops.size()) findings::append(path.findings, check(release));
  }
  return path;
}

std::vector<std::string> versions_of(const ReleasePath& path) {
  std::vector<std::string> versions;
  for (const auto& release : path.releases)
    versions.push_back(release.version);
  return versions;
}

plan::Plan with_release(plan::Plan plan, plan::Release release) {
  plan.release = std::move(release);
  for (auto& node : plan.nodes)
    node.release.reset();
  if (plan.temp_node) plan.temp_node->node.release.reset();
  return plan;
}

}  // namespace commands
