// SPDX-License-Identifier: Apache-2.0
#include "rules/advice.h"

#include "rules/advisories.h"
#include "rules/evaluate_rules.h"
#include "rules/release_path.h"

#include <algorithm>

namespace rules {

std::optional<Advice> advise(const Rules& rules,
                             const Facts& facts,
                             const base::Result<std::vector<nats::Version>>& listed) {
  const auto running = running_releases(facts);
  if (running.empty()) return std::nullopt;

  Advice advice{.running = *running.begin(), .series = rules.series_of(*running.begin())};
  // The defects of a release are those that an upgrade to it would report.
  const auto found = evaluate_rules(rules.only(Kind::new_release),
                                    facts_of_hop(facts, "0.0.0", advice.running.text()));
  for (const auto& defect : findings::with_id(found, kDefectiveRelease))
    advice.defects = defect.what;

  advice.advisories = advisories_of(rules, advice.running);
  for (const auto* advisory : advice.advisories) {
    if (!has_fix(rules, *advisory, *running.rbegin())) advice.unfixed.push_back(advisory);
  }
  if (advice.advisories.size() > advice.unfixed.size())
    advice.smallest_fix = first_release_without_advisories(rules, facts);

  const auto releases = listed ? *listed : std::vector<nats::Version>();
  if (!listed) advice.list_error = listed.error().what;
  if (!releases.empty()) advice.newest = releases.back();

  std::vector<nats::Version> supported;
  for (const auto& series : rules.series) {
    if (!series.is_supported || series_number(series.last) < series_number(*running.rbegin()))
      continue;
    auto& last = supported.emplace_back(last_known_release(rules, series));
    for (const auto& release : releases) {
      if (series_number(release) == series_number(last)) last = std::max(last, release);
    }
  }
  std::stable_partition(supported.begin(), supported.end(), [&](const nats::Version& release) {
    return !is_exposed(rules, facts, release);
  });
  if (!supported.empty() && supported.front() > advice.running)
    advice.recommended = supported.front();
  return advice;
}

}  // namespace rules
