// SPDX-License-Identifier: Apache-2.0
#include "rules/evaluate_rules.h"

#include "base/first_few.h"
#include "rules/conditions.h"

#include <map>
#include <optional>

#include <fmt/core.h>

namespace rules {

namespace {

using nats::Version;

// The servers that run the same release.
struct Group {
  Version version;
  std::vector<std::string> servers;
};

struct Transition {
  Direction direction = Direction::upgrade;
  const Group& group;
  Version from;
  Version to;
};

constexpr std::size_t kMaxMatches = 5;  // max number of names reported for a condition

std::vector<Group> groups_of(const Facts& facts) {
  std::map<Version, Group> groups;
  for (const auto& server : facts.servers) {
    const auto version = Version::parse(server.version);
    if (!version) continue;  // an unresponsive server is a separate finding
    auto& group = groups[*version];
    group.version = *version;
    group.servers.push_back(server.name);
  }
  std::vector<Group> list;
  for (auto& [version, group] : groups)
    list.push_back(std::move(group));
  return list;
}

bool releases_match(const Rule& rule, const Transition& transition) {
  const bool is_upgrade = transition.direction == Direction::upgrade;
  switch (rule.kind) {
    // Upgrades only: a return to the newer release after a failed downgrade restores the previous
    // state.
    case Kind::upgrade:
      return is_upgrade && transition.from < transition.to && rule.from.contains(transition.from) &&
             rule.to.contains(transition.to);
    case Kind::downgrade:
      return transition.to < transition.from && rule.from.contains(transition.from) &&
             rule.to.contains(transition.to);
    case Kind::mixed_mesh:
      return is_upgrade && transition.from != transition.to &&
             ((rule.from.contains(transition.from) && rule.to.contains(transition.to)) ||
              (rule.from.contains(transition.to) && rule.to.contains(transition.from)));
    case Kind::bad_release:
      return is_upgrade && rule.to.contains(transition.to);
    case Kind::config_key:
      return rule.to.contains(transition.to);
  }
  return false;
}

// Returns what satisfies the conditions; nothing if one of them does not hold.
std::optional<std::string> find_matches(const Rules& rules,
                                        const Rule& rule,
                                        const Facts& facts,
                                        const Transition& transition) {
  std::vector<std::string> matches;
  bool known = true;
  for (const auto& when : rule.when) {
    const auto* condition = find_condition(when.condition);
    if (!condition) return std::nullopt;
    auto result =
        condition->evaluate({rules, facts, transition.from, transition.to, when.arguments});
    if (result.status == ConditionResult::Status::no) return std::nullopt;
    if (result.status == ConditionResult::Status::unknown) known = false;
    if (!result.matches.empty())
      matches = std::move(result.matches);  // the last condition is the most specific
  }
  if (!known) return "unknown: no data from /jsz";
  return base::first_few(matches, kMaxMatches);
}

std::string expand(std::string text, const Transition& transition, const std::string& matches) {
  const std::pair<std::string_view, std::string> placeholders[] = {
      {"{from}", transition.from.text()}, {"{to}", transition.to.text()}, {"{matches}", matches}};
  for (const auto& [word, value] : placeholders) {
    for (auto at = text.find(word); at != std::string::npos;
         at = text.find(word, at + value.size()))
      text.replace(at, word.size(), value);
  }
  return text;
}

Severity reduce(Severity severity) {
  return severity == Severity::error ? Severity::warning : Severity::note;
}

bool is_running(const Facts& facts, const Version& target) {
  return std::any_of(facts.servers.begin(), facts.servers.end(), [&](const ServerFacts& server) {
    const auto version = Version::parse(server.version);
    return version && *version == target;
  });
}

Finding finding_of(const Rule& rule,
                   const Facts& facts,
                   const Transition& transition,
                   const std::string& matches) {
  Finding finding{.rule = rule.id,
                  .direction = transition.direction,
                  .severity = rule.severity,
                  .servers = transition.group.servers,
                  .message = expand(rule.message, transition, matches),
                  .hint = expand(rule.hint, transition, matches),
                  .source = rule.source};
  const bool only_if_needed =
      transition.direction == Direction::rollback && !facts.requires_rollback;
  if (only_if_needed && rule.kind != Kind::config_key) finding.severity = reduce(finding.severity);
  if (rule.kind == Kind::mixed_mesh && is_running(facts, transition.to))
    finding.severity = std::min(finding.severity, Severity::warning);
  // A config that prevents the upgraded server from starting cannot be accepted; one that would
  // only prevent a start after a rollback can.
  const bool is_unacceptable = !rule.acceptable || (rule.kind == Kind::config_key &&
                                                    transition.direction == Direction::upgrade);
  if (!facts.accepted.contains(rule.id)) {
    if (finding.severity == Severity::error && !is_unacceptable)
      finding.hint += "; to accept it, set policy: { accept_rules: [" + rule.id + "] }";
    return finding;
  }
  if (finding.severity == Severity::error && is_unacceptable) {
    finding.hint += "; it cannot be accepted with policy.accept_rules";
    return finding;
  }
  finding.accepted = true;
  finding.severity = reduce(finding.severity);
  return finding;
}

}  // namespace

std::vector<Finding> evaluate_rules(const Rules& rules, const Facts& facts) {
  std::vector<Finding> findings;
  const auto target = Version::parse(facts.target);
  if (!target) return findings;
  const auto groups = groups_of(facts);
  for (const auto direction : {Direction::upgrade, Direction::rollback}) {
    for (const auto& rule : rules.rules) {
      for (const auto& group : groups) {
        if (group.version == *target && direction == Direction::rollback) continue;
        const bool is_upgrade = direction == Direction::upgrade;
        const Transition transition{direction,
                                    group,
                                    is_upgrade ? group.version : *target,
                                    is_upgrade ? *target : group.version};
        if (!releases_match(rule, transition)) continue;
        const auto matches = find_matches(rules, rule, facts, transition);
        if (!matches) continue;
        auto finding = finding_of(rule, facts, transition, *matches);
        // Groups with different releases can yield the same finding; it is reported once.
        const bool is_duplicate =
            std::any_of(findings.begin(), findings.end(), [&](const Finding& other) {
              return other.message == finding.message && other.direction == direction;
            });
        if (!is_duplicate) findings.push_back(std::move(finding));
      }
    }
  }
  return findings;
}

}  // namespace rules
