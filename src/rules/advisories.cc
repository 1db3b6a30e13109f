// SPDX-License-Identifier: Apache-2.0
#include "rules/advisories.h"

#include "base/text.h"
#include "rules/evaluate_rules.h"
#include "rules/release_path.h"

#include <algorithm>
#include <array>

namespace rules {

namespace {

using nats::Version;

auto rank_of_severity(const Advisory* advisory) {
  constexpr std::array<std::string_view, 3> kSeverities = {"critical", "high", "medium"};
  return std::ranges::find(kSeverities, advisory->severity) - kSeverities.begin();
}

template <class Predicate>
Advisories select_advisories(const Rules& rules, const Predicate& is_selected) {
  Advisories selected;
  for (const auto& advisory : rules.advisories) {
    if (is_selected(advisory)) selected.push_back(&advisory);
  }
  std::ranges::stable_sort(selected, {}, rank_of_severity);
  return selected;
}

// Oldest first. Patch numbers have no gaps.
std::vector<Version> releases_of_catalog(const Rules& rules) {
  std::vector<Version> releases;
  for (const auto& series : rules.series) {
    for (int patch = 0; patch <= series.last.patch; ++patch)
      releases.push_back({series.last.major, series.last.minor, patch});
  }
  return releases;
}

}  // namespace

const Advisory* find_advisory(const Rules& rules, std::string_view id) {
  const auto found = select_advisories(
      rules, [&](const Advisory& one) { return base::lower(one.id) == base::lower(id); });
  return found.empty() ? nullptr : found.front();
}

Advisories advisories_of(const Rules& rules, const Version& version) {
  return select_advisories(rules,
                           [&](const Advisory& one) { return one.affects.contains(version); });
}

bool is_serious(const Advisory& advisory) {
  return advisory.severity == "critical" || advisory.severity == "high";
}

AdvisoryChange compare_advisories(const Rules& rules,
                                  const std::set<Version>& running,
                                  const Version& target) {
  if (running.empty()) return {};
  const auto is_open = [&](const Advisory& one) {
    return std::ranges::any_of(running,
                               [&](const auto& version) { return one.affects.contains(version); });
  };
  return {
      select_advisories(
          rules, [&](const auto& one) { return is_open(one) && !one.affects.contains(target); }),
      select_advisories(
          rules, [&](const auto& one) { return !is_open(one) && one.affects.contains(target); })};
}

std::vector<AffectedReleases> affected_releases(const Rules& rules, const Advisory& advisory) {
  std::vector<AffectedReleases> spans;
  for (const auto& release : releases_of_catalog(rules)) {
    const bool is_in_span = !spans.empty() && !spans.back().fixed;
    if (!advisory.affects.contains(release)) {
      if (is_in_span) spans.back().fixed = release;
    } else if (is_in_span) {
      spans.back().last = release;
    } else {
      spans.push_back({release, release});
    }
  }
  return spans;
}

std::optional<Version> first_release_without_advisories(const Rules& rules, const Facts& facts) {
  const auto running = running_releases(facts);
  for (const auto& release : releases_of_catalog(rules)) {
    if (!running.empty() && release >= *running.rbegin() && advisories_of(rules, release).empty() &&
        !is_exposed(rules, facts, release))
      return release;
  }
  return std::nullopt;
}

}  // namespace rules
