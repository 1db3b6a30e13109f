// SPDX-License-Identifier: Apache-2.0
#include "rules/evaluate_rules.h"

#include "base/first_few.h"
#include "base/text.h"
#include "rules/conditions.h"

#include <algorithm>
#include <optional>
#include <set>

#include <fmt/format.h>

namespace rules {

namespace {

using findings::Severity;
using nats::Version;

enum class Direction {
  upgrade,   // from the running release to the target
  rollback,  // from the target to the running release
};

struct Transition {
  Direction direction = Direction::upgrade;
  Version from;
  Version to;
};

constexpr std::size_t kMaxMatches = 3;  // max number of names reported for a condition

std::vector<Transition> transitions_of(const Facts& facts, const Version& target) {
  std::vector<Transition> transitions;
  for (const auto& running : running_releases(facts)) {
    transitions.push_back({Direction::upgrade, running, target});
    if (running != target && facts.rollback != Rollback::none)
      transitions.push_back({Direction::rollback, target, running});
  }
  return transitions;
}

bool releases_match(const Rule& rule, const Transition& transition) {
  const bool is_upgrade = transition.direction == Direction::upgrade;
  switch (rule.kind) {
    // Upgrades only: a return to the newer release after a failed downgrade restores the previous
    // state.
    case Kind::upgrade:
      return is_upgrade && transition.from < transition.to && rule.from.contains(transition.from) &&
             rule.to.contains(transition.to);
    case Kind::restart:
      return is_upgrade && rule.from.contains(transition.from) && rule.to.contains(transition.to);
    case Kind::downgrade:
    case Kind::chosen_downgrade:
      return (is_upgrade || rule.kind == Kind::downgrade) && transition.to < transition.from &&
             rule.from.contains(transition.from) && rule.to.contains(transition.to);
    case Kind::mixed_mesh:
      return is_upgrade && transition.from != transition.to &&
             ((rule.from.contains(transition.from) && rule.to.contains(transition.to)) ||
              (rule.from.contains(transition.to) && rule.to.contains(transition.from)));
    case Kind::bad_release:
      return is_upgrade && rule.to.contains(transition.to);
    case Kind::new_release:
      return is_upgrade && transition.from != transition.to && rule.to.contains(transition.to);
    case Kind::start:
    case Kind::config_key:
      return rule.to.contains(transition.to);
    case Kind::unknown:
      return is_upgrade &&
             (rule.from.contains(transition.from) || rule.from.contains(transition.to)) &&
             (rule.to.contains(transition.from) || rule.to.contains(transition.to));
  }
  return false;
}

// Returns the names that match the rule's conditions, or nullopt if any condition does not hold.
std::optional<std::string> find_matches(const Rules& rules,
                                        const Rule& rule,
                                        const Facts& facts,
                                        const Transition& transition) {
  std::vector<std::string> matches;
  for (const auto& when : rule.when) {
    const auto* condition = find_condition(when.condition);
    if (!condition) return std::nullopt;
    auto result =
        condition->evaluate({rules, facts, transition.from, transition.to, when.argument});
    if (result.status == Matches::Status::no) return std::nullopt;
    if (result.status == Matches::Status::unknown && result.names.empty()) return std::nullopt;
    if (!result.names.empty())
      matches = std::move(result.names);  // the last condition is the most specific
  }
  return base::first_few(matches, kMaxMatches);
}

std::string expand_placeholders(std::string text,
                                const Transition& transition,
                                const std::string& matches) {
  const std::pair<std::string_view, std::string> placeholders[] = {
      {"{from}", transition.from.text()}, {"{to}", transition.to.text()}, {"{matches}", matches}};
  for (const auto& [word, value] : placeholders)
    text = base::replace_all(std::move(text), word, value);
  return text;
}

// Returns the ID under which a rule of the incompatibility is reported; see evaluate_rules.h.
std::string reported_id(const findings::Description& own,
                        const Rule& rule,
                        const Facts& facts,
                        const Transition& transition) {
  if (own.severity == Severity::note) return own.id;
  if (transition.direction == Direction::upgrade) {
    const bool is_mixed =
        rule.kind == Kind::mixed_mesh && running_releases(facts).contains(transition.to);
    return is_mixed ? "mixed-versions" : own.id;
  }
  if (rule.kind == Kind::config_key) return "config-blocks-rollback";
  const bool is_planned = own.severity == Severity::error && facts.rollback == Rollback::on_failure;
  return is_planned ? "no-automatic-rollback" : "no-rollback";
}

void add_sentence(std::string& text, const std::string& sentence) {
  if (text.contains(sentence)) return;
  text += text.empty() ? sentence : " " + sentence;
}

// Returns the finding with this ID and subject, which is added if there is none yet.
findings::Finding& find_or_add_finding(findings::Findings& found,
                                       const findings::Description& kind,
                                       const std::string& subject = {}) {
  const auto at = std::ranges::find_if(
      found, [&](const auto& one) { return one.id == kind.id && one.subject == subject; });
  if (at != found.end()) return *at;
  found.push_back({.id = kind.id, .severity = kind.severity, .subject = subject, .why = kind.why});
  return found.back();
}

// `own` is null for the parts of the catalog that are no rules.
findings::Finding& add_unknown(findings::Findings& found,
                               const Rules& rules,
                               const Incompatibility* own,
                               const std::vector<std::string>& parts) {
  const auto& kind = *rules.find(kUnknownRule);
  auto& finding = find_or_add_finding(found, kind.description, own ? own->description.id : "");
  if (own == nullptr || own->description.severity == Severity::note)
    finding.severity = Severity::note;
  finding.remedy = kind.remedy;
  add_sentence(finding.what,
               fmt::format("natsctl does not understand {} in the catalog.",
                           base::first_few(parts, kMaxMatches)));
  return finding;
}

}  // namespace

std::set<Version> running_releases(const Facts& facts) {
  std::set<Version> releases;
  for (const auto& server : facts.servers) {
    if (const auto version = Version::parse(server.version)) releases.insert(*version);
  }
  return releases;
}

findings::Findings evaluate_rules(const Rules& rules, const Facts& facts) {
  findings::Findings found;
  const auto target = Version::parse(facts.target);
  if (!target) return found;

  if (!rules.unknown.empty()) add_unknown(found, rules, nullptr, rules.unknown);
  const auto transitions = transitions_of(facts, *target);
  for (const auto& own : rules.incompatibilities) {
    for (const auto& rule : own.rules) {
      if (!facts.restarts && (rule.kind == Kind::restart || rule.kind == Kind::start)) continue;
      for (const auto& transition : transitions) {
        const bool is_rollback = transition.direction == Direction::rollback;
        if (is_rollback && own.description.severity == Severity::note) continue;
        if (!releases_match(rule, transition)) continue;
        const auto matches = find_matches(rules, rule, facts, transition);
        if (!matches) continue;
        if (!rule.unknown.empty()) {
          const auto names = matches->empty() ? "unknown" : *matches;
          add_sentence(add_unknown(found, rules, &own, rule.unknown).what,
                       "The rule says: " + expand_placeholders(rule.what, transition, names));
          continue;
        }

        const auto& reported = *rules.find(reported_id(own.description, rule, facts, transition));
        const bool has_own_remedy = &reported == &own && !rule.remedy.empty();
        const std::string prefix = is_rollback ? "In a rollback, " : "";
        auto& finding = find_or_add_finding(found, reported.description);
        add_sentence(finding.what, prefix + expand_placeholders(rule.what, transition, *matches));
        add_sentence(finding.remedy,
                     expand_placeholders(
                         has_own_remedy ? rule.remedy : reported.remedy, transition, *matches));
      }
    }
  }
  return found;
}

}  // namespace rules
