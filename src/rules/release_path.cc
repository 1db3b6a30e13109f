// SPDX-License-Identifier: Apache-2.0
#include "rules/release_path.h"

#include "base/text.h"
#include "rules/evaluate_rules.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include <fmt/format.h>

namespace rules {

namespace {

using nats::Version;

constexpr int kLastPatch = 9999;  // stands for the last patch release of a series

struct PathCost {
  int errors = 0;
  int risks = 0;
  int notes = 0;
  int hops = 0;

  auto operator<=>(const PathCost&) const = default;
};

struct Path {
  PathCost cost = {};
  Hops hops = {};
};

PathCost add_hop(PathCost cost, const findings::Findings& found) {
  for (const auto& finding : found) {
    cost.errors += finding.severity == findings::Severity::error ? 1 : 0;
    cost.risks += finding.severity == findings::Severity::risk ? 1 : 0;
    cost.notes += finding.severity == findings::Severity::note ? 1 : 0;
  }
  ++cost.hops;
  return cost;
}

// Returns the releases that may be a hop, oldest first.
std::set<Version> candidates(const Facts& facts, const std::vector<Version>& available) {
  const auto running = running_releases(facts);
  const auto target = Version::parse(facts.target);
  if (running.empty() || !target) return {};
  std::map<std::pair<int, int>, Version> last_of_series;
  for (const auto& release : available) {
    auto& last = last_of_series[{release.major, release.minor}];
    last = std::max(last, release);
  }
  std::set<Version> result;
  const auto& newest = *running.rbegin();
  if (running.size() > 1 && newest < *target) result.insert(newest);
  for (const auto& [series, last] : last_of_series) {
    if (newest < last && series < std::pair(target->major, target->minor)) result.insert(last);
  }
  return result;
}

Path best_path(const Rules& rules, const Facts& facts, const std::vector<Version>& available) {
  std::map<Version, Path> reached;  // the best path to each candidate so far, including it
  const auto best_to = [&](const std::string& release) {
    auto direct = facts;
    direct.target = release;
    Path best{.cost = add_hop({}, evaluate_rules(rules, direct))};
    for (const auto& [hop, path] : reached) {
      const auto found = evaluate_rules(rules, facts_of_hop(facts, hop.text(), release));
      if (const auto cost = add_hop(path.cost, found); cost <= best.cost) best = {cost, path.hops};
    }
    return best;
  };
  for (const auto& candidate : candidates(facts, available)) {
    auto path = best_to(candidate.text());
    path.hops.push_back(candidate);
    reached[candidate] = std::move(path);
  }
  return best_to(facts.target);
}

Path recommended_path(const Rules& rules, const Facts& facts) {
  std::vector<Version> every_series;
  for (const auto& release : running_releases(facts))
    every_series.push_back({release.major, release.minor, kLastPatch});
  for (const auto& milestone : rules.milestones)
    every_series.push_back({milestone.since.major, milestone.since.minor, kLastPatch});
  return best_path(rules, facts, every_series);
}

// Returns the last release of each known series between two releases, in their direction.
Hops series_between(const Rules& rules, const Version& from, const Version& to) {
  const auto [older, newer] = std::minmax(from, to);
  std::set<Version> between;
  for (const auto& milestone : rules.milestones) {
    const Version first{milestone.since.major, milestone.since.minor, 0};
    const Version last{first.major, first.minor, kLastPatch};
    if (older < first && last < newer) between.insert(last);
  }
  return from < to ? Hops(between.begin(), between.end()) : Hops(between.rbegin(), between.rend());
}

// A downgrade has no recommended hops, and neither has an upgrade whose config they would reject.
std::string recommended_path_text(const Rules& rules, const Facts& facts) {
  const auto from = *running_releases(facts).begin();
  auto hops = recommended_hops(rules, facts);
  if (hops.empty()) hops = series_between(rules, from, *Version::parse(facts.target));
  std::vector<std::string> names = {from.text()};
  for (const auto& hop : hops)
    names.push_back(name_of_hop(hop));
  names.push_back(facts.target);
  return base::join(names, " → ");
}

}  // namespace

Hops recommended_hops(const Rules& rules, const Facts& facts) {
  return recommended_path(rules, facts).hops;
}

std::optional<Hops> hops_among(const Rules& rules,
                               const Facts& facts,
                               const std::vector<Version>& available) {
  const auto ideal = recommended_path(rules, facts).cost;
  auto path = best_path(rules, facts, available);
  if (std::pair(path.cost.errors, path.cost.risks) > std::pair(ideal.errors, ideal.risks))
    return std::nullopt;
  return std::move(path.hops);
}

std::string name_of_hop(const Version& hop) {
  return hop.patch == kLastPatch ? fmt::format("{}.{}.x", hop.major, hop.minor) : hop.text();
}

Facts facts_of_hop(Facts facts, const std::string& running, const std::string& target) {
  for (auto& server : facts.servers)
    server.version = running;
  facts.target = target;
  return facts;
}

findings::Findings evaluate_upgrade(const Rules& rules, const Facts& facts) {
  constexpr std::string_view kPlaceholder = "{path}";
  auto found = evaluate_rules(rules, facts);
  for (auto& finding : found) {
    if (const auto at = finding.remedy.find(kPlaceholder); at != std::string::npos)
      finding.remedy.replace(at, kPlaceholder.size(), recommended_path_text(rules, facts));
  }
  return found;
}

}  // namespace rules
