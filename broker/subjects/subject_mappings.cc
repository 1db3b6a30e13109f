// SPDX-License-Identifier: Apache-2.0
#include "broker/subjects/subject_mappings.h"

#include "broker/subjects/subject.h"

#include <algorithm>
#include <set>

namespace broker {

namespace {

using Shares = std::vector<SubjectMappings::Share>;
using Kind = SubjectTransform::Kind;

constexpr int kTotalWeight = 100;

base::Error invalid_mapping(std::string what) {
  return {base::ErrorCode::invalid, std::move(what)};
}

// Converts weights to cumulative thresholds. The rest up to 100 % is assigned to the source
// subject, unless it is listed as a destination.
base::Result<void> add_remainder(Shares& shares, const std::string& source, bool names_source) {
  int total = 0;
  for (const auto& share : shares)
    total += share.up_to;
  if (total != kTotalWeight && !names_source) {
    auto same = TRY(SubjectTransform::make(source, with_placeholders(source), Kind::any));
    shares.push_back({std::move(same), kTotalWeight - total});
  }
  std::stable_sort(
      shares.begin(), shares.end(), [](const auto& a, const auto& b) { return a.up_to < b.up_to; });
  int sum = 0;
  for (auto& share : shares)
    sum = share.up_to += sum;
  return {};
}

}  // namespace

base::Result<void> SubjectMappings::add(const Mapping& mapping) {
  Rule rule{.source = mapping.source};
  std::set<std::string> seen;
  std::map<std::string, int> totals;
  for (const MappingDestination& to : mapping.destinations) {
    if (!seen.insert(to.subject).second)
      return invalid_mapping("duplicate entry for \"" + to.subject + "\"");
    totals[to.cluster] += to.weight;
    if (totals[to.cluster] > kTotalWeight)
      return invalid_mapping("total weight needs to be <= 100");
    TRY(check_mapping_destination(to.subject));
    auto transform = TRY(SubjectTransform::make(mapping.source, to.subject, Kind::any));
    auto& shares = to.cluster.empty() ? rule.shares : rule.by_cluster[to.cluster];
    shares.push_back({std::move(transform), to.weight});
  }

  const bool names_source = seen.contains(mapping.source);
  TRY(add_remainder(rule.shares, mapping.source, names_source));
  for (auto& [cluster, shares] : rule.by_cluster)
    TRY(add_remainder(shares, mapping.source, names_source));
  scoped_ = scoped_ || !rule.by_cluster.empty();

  const auto existing = std::find_if(rules_.begin(), rules_.end(), [&](const Rule& each) {
    return each.source == mapping.source;
  });
  if (existing != rules_.end()) {
    *existing = std::move(rule);
  } else {
    rules_.push_back(std::move(rule));
  }
  return {};
}

std::optional<std::string> SubjectMappings::map(std::string_view subject,
                                                std::string_view cluster,
                                                std::minstd_rand& random) const {
  const auto rule = std::find_if(rules_.begin(), rules_.end(), [&](const Rule& each) {
    return matches(each.source, subject);
  });
  if (rule == rules_.end()) return std::nullopt;

  const auto own = rule->by_cluster.find(cluster);
  const Shares& shares = own == rule->by_cluster.end() ? rule->shares : own->second;
  const auto is_total = [](const Share& share) { return share.up_to == kTotalWeight; };
  if (shares.size() == 1 && is_total(shares.front()))
    return shares.front().transform.apply(subject);

  const int random_percent = std::uniform_int_distribution<int>(0, kTotalWeight - 1)(random);
  for (const Share& share : shares) {
    if (random_percent < share.up_to) return share.transform.apply(subject);
  }
  return std::string();
}

}  // namespace broker
