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
  constexpr std::array<std::string_view, 4> kSeverities = {"critical", "high", "medium", "low"};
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

}  // namespace

bool has_name(const Advisory& advisory, std::string_view name) {
  const auto is_name = [&](const auto& own) { return base::equals_ignoring_case(own, name); };
  return is_name(advisory.id) || std::ranges::any_of(advisory.aliases, is_name);
}

const Advisory* find_advisory(const Rules& rules, std::string_view id) {
  const auto found =
      select_advisories(rules, [&](const Advisory& one) { return has_name(one, id); });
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

Version last_known_release(const Rules& rules, const Series& series) {
  auto last = series.last;
  for (const auto& fix : rules.fixes) {
    if (series_number(fix) == series_number(last)) last = std::max(last, fix);
  }
  return last;
}

bool has_fix(const Rules& rules, const Advisory& advisory, const Version& version) {
  return std::ranges::any_of(rules.releases(), [&](const Version& release) {
    return release >= version && !advisory.affects.contains(release);
  });
}

std::optional<Version> first_release_without_advisories(const Rules& rules, const Facts& facts) {
  const auto running = running_releases(facts);
  for (const auto& release : rules.releases()) {
    if (running.empty() || release < *running.rbegin()) continue;
    const auto is_avoidable = [&](const Advisory* one) {
      return has_fix(rules, *one, *running.rbegin());
    };
    if (std::ranges::none_of(advisories_of(rules, release), is_avoidable) &&
        !is_exposed(rules, facts, release))
      return release;
  }
  return std::nullopt;
}

}  // namespace rules
