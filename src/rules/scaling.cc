// SPDX-License-Identifier: Apache-2.0
#include "rules/scaling.h"

#include "rules/changes.h"
#include "rules/rule_reader.h"

#include <algorithm>

namespace rules {

namespace {

using Versions = std::set<std::string>;

bool is_between(const std::string& version, const Change& first, const Change& second) {
  return first.is_in(version) && second.is_missing_in(version);
}

bool disagree_on(const Versions& versions, const Change& change) {
  return std::ranges::any_of(versions, [&](const auto& one) { return change.is_in(one); }) &&
         std::ranges::any_of(versions, [&](const auto& one) { return change.is_missing_in(one); });
}

bool has_version_in(const Versions& versions, const Range& range) {
  return std::ranges::any_of(versions, [&](const auto& text) {
    const auto version = nats::Version::parse(text);
    return version && range.contains(*version);
  });
}

// Ignores the rules' conditions on the config, which the caller may not have read.
bool may_isolate_replicas(const Versions& versions) {
  return std::ranges::any_of(built_in_rules().incompatibilities, [&](const auto& problem) {
    return problem.ends_with_upgrade && std::ranges::any_of(problem.rules, [&](const Rule& rule) {
             return has_version_in(versions, rule.from) && has_version_in(versions, rule.to);
           });
  });
}

}  // namespace

bool recovers_earlier_replica_count(const Versions& versions) {
  return std::ranges::any_of(versions, [](const auto& version) {
    return kSnapshotAfterUpdate.is_missing_in(version) ||
           is_between(version, kNoSnapshotAfterUpdate211, kRecoversFinalCount211) ||
           is_between(version, kNoSnapshotAfterUpdate212, kRecoversFinalCount212);
  });
}

bool has_crash_window(const Versions& versions) {
  return std::ranges::any_of(
      versions, [](const auto& version) { return kStartsWithCurrentCount.is_missing_in(version); });
}

bool can_scale_while_mixed(const Versions& versions) {
  return !recovers_earlier_replica_count(versions) &&
         !disagree_on(versions, kLeaderOrdersRemovals) &&
         !disagree_on(versions, kScalesByDesiredState) && !may_isolate_replicas(versions);
}

}  // namespace rules
