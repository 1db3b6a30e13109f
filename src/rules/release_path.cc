// SPDX-License-Identifier: Apache-2.0
#include "rules/release_path.h"

#include "base/text.h"
#include "rules/behavior.h"
#include "rules/evaluate_rules.h"

#include <algorithm>
#include <map>
#include <utility>

#include <fmt/format.h>

namespace rules {

namespace {

using nats::Version;

// Downgrades are not split into hops automatically, but should not skip a series either.
Hops hops_of_downgrade(const Rules& rules, const Version& from, const Version& to) {
  Hops hops;
  for (const auto& series : rules.series) {
    const auto number = series_number(series.last);
    if (series_number(to) < number && number < series_number(from))
      hops.insert(hops.begin(), series.last);
  }
  return hops;
}

std::string recommended_path_text(const Rules& rules, const Facts& facts) {
  const auto from = *running_releases(facts).begin();
  const auto to = *Version::parse(facts.target);
  std::vector<std::string> names = {from.text()};
  for (const auto& hop :
       to < from ? hops_of_downgrade(rules, from, to) : recommended_hops(rules, facts))
    names.push_back(hop.text());
  names.push_back(facts.target);
  return base::join(names, " → ");
}

}  // namespace

bool has_clustered_jetstream(const Facts& facts) {
  // Assume that an unresponsive server has JetStream enabled.
  const auto may_have_it = [](const auto& server) { return server.jetstream.value_or(true); };
  return std::ranges::count_if(facts.servers, may_have_it) > 1;
}

bool is_exposed(const Rules& rules, const Facts& facts, const Version& release) {
  auto of_release = rules;
  of_release.unknown.clear();
  for (auto& incompatibility : of_release.incompatibilities) {
    std::erase_if(incompatibility.rules, [&](const Rule& rule) {
      const bool is_own = rule.kind == Kind::bad_release || rule.kind == Kind::new_release ||
                          rule.kind == Kind::start;
      return !is_own || incompatibility.description.severity == findings::Severity::note;
    });
  }
  return !evaluate_rules(of_release, facts_of_hop(facts, "0.0.0", release.text())).empty();
}

Hops hops_among(const Rules& rules, const Facts& facts, const std::vector<Version>& available) {
  const auto running = running_releases(facts);
  const auto target = Version::parse(facts.target);
  if (running.empty() || !target || *target <= *running.rbegin()) return {};

  const auto& newest = *running.rbegin();
  Hops hops;
  if (running.size() > 1 && !rules.is_defective(newest)) hops.push_back(newest);
  if (!has_clustered_jetstream(facts)) return hops;

  std::map<std::pair<int, int>, std::vector<Version>> by_series;
  for (const auto& release : available) {
    const auto series = series_number(release);
    if (newest < release && series < series_number(*target) && !rules.is_defective(release))
      by_series[series].push_back(release);
  }

  for (auto& [series, releases] : by_series) {
    std::ranges::sort(releases, std::greater());
    const auto safe = std::ranges::find_if(
        releases, [&](const Version& release) { return !is_exposed(rules, facts, release); });
    hops.push_back(safe == releases.end() ? releases.front() : *safe);
  }
  return hops;
}

Hops recommended_hops(const Rules& rules, const Facts& facts) {
  std::vector<Version> known;
  for (const auto& series : rules.series)
    known.push_back(series.last);
  return hops_among(rules, facts, known);
}

std::chrono::seconds time_to_settle(const std::string& previous, const std::string& hop) {
  const auto is_crossed = [&](const Behavior& behavior) {
    return behavior.is_missing_in(previous) && behavior.is_in(hop);
  };
  const bool has_old_log = is_crossed(Behavior("leader-decides-compare-and-set")) ||
                           is_crossed(Behavior("leader-decides-every-write"));
  return std::chrono::seconds(has_old_log ? 185 : 0);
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
