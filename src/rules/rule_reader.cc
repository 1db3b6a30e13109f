// SPDX-License-Identifier: Apache-2.0
#include "rules/rule_reader.h"

#include "base/text.h"
#include "base/yaml.h"
#include "rules/conditions.h"
#include "rules/pattern.h"
#include "rules/reload_prediction.h"

#include <algorithm>
#include <cassert>
#include <limits>

#include <fmt/format.h>

namespace rules {

namespace {

using Unknown = std::vector<std::string>;

// Reads the keys of a map, and adds those that were not asked for to `unknown` at the end.
class OpenMap {
 public:
  OpenMap(const base::Yaml& yaml, Unknown& unknown) : yaml_(yaml), map_(yaml), unknown_(unknown) {}

  base::Yaml required(const std::string& key) { return map_.required(known_.emplace_back(key)); }

  base::Yaml optional(const std::string& key) { return map_.optional(known_.emplace_back(key)); }

  void finish() const {
    if (yaml_.kind() != base::Yaml::Kind::map) return;
    for (const auto& [key, value] : yaml_.fields()) {
      const auto part = fmt::format("the key '{}'", key);
      if (!std::ranges::contains(known_, key) && !std::ranges::contains(unknown_, part))
        unknown_.push_back(part);
    }
  }

 private:
  const base::Yaml yaml_;
  base::YamlMap map_;
  Unknown& unknown_;
  std::vector<std::string> known_;
};

// An unknown word gives the last choice.
template <class E>
E parse_enum(const base::Yaml& yaml,
             const std::vector<std::pair<std::string, E>>& choices,
             Unknown& unknown) {
  const auto text = yaml.text();
  for (const auto& [word, value] : choices) {
    if (word == text) return value;
  }
  unknown.push_back(fmt::format("the value '{}'", text));
  return choices.back().second;
}

Range read_range(const base::Yaml& yaml) {
  if (!yaml) return {};
  auto range = Range::parse(yaml.text());
  if (range) return *std::move(range);
  yaml.add_problem(range.error().what);
  return {};
}

nats::Version read_version(const base::Yaml& yaml) {
  auto version = nats::Version::parse(yaml.text());
  if (version) return *std::move(version);
  yaml.add_problem(version.error().what);
  return {};
}

base::Json read_argument(const base::Yaml& yaml) {
  base::Json argument;
  if (yaml.kind() == base::Yaml::Kind::list) {
    for (const auto& item : yaml.items())
      argument.push(read_argument(item));
  } else if (yaml.kind() == base::Yaml::Kind::map) {
    for (const auto& [key, value] : yaml.fields())
      argument.set(key, read_argument(value));
  } else {
    argument = yaml.text();
  }
  return argument;
}

void add_unknown_operators(Unknown& unknown, const base::Json& pattern) {
  for (const auto& word : find_unknown_operators(pattern))
    unknown.push_back(fmt::format("the pattern '{}'", word));
}

// Leaves out the conditions that this natsctl does not understand.
std::vector<When> read_conditions(const base::Yaml& yaml, Unknown& unknown) {
  std::vector<When> when;
  if (!yaml) return when;
  for (const auto& [name, value] : yaml.fields()) {
    const auto before = unknown.size();
    const auto argument = read_argument(value);
    const auto* condition = find_condition(name);
    if (condition == nullptr) {
      unknown.push_back(fmt::format("the condition '{}'", name));
    } else if (condition->words.empty()) {
      add_unknown_operators(unknown, argument);
    } else if (!std::ranges::contains(condition->words, argument.text())) {
      unknown.push_back(fmt::format("the condition '{}: {}'", name, argument.text("…")));
    }
    if (unknown.size() == before) when.push_back({name, argument});
  }
  return when;
}

Rule read_rule(const base::Yaml& yaml) {
  Rule rule;
  OpenMap map(yaml, rule.unknown);
  rule.kind = parse_enum<Kind>(map.required("kind"),
                               {{"upgrade", Kind::upgrade},
                                {"restart", Kind::restart},
                                {"downgrade", Kind::downgrade},
                                {"chosen-downgrade", Kind::chosen_downgrade},
                                {"mixed-mesh", Kind::mixed_mesh},
                                {"bad-release", Kind::bad_release},
                                {"start", Kind::start},
                                {"new-release", Kind::new_release},
                                {"config-key", Kind::config_key},
                                {{}, Kind::unknown}},
                               rule.unknown);
  rule.from = read_range(map.optional("from"));
  rule.to = read_range(map.optional("to"));
  rule.when = read_conditions(map.optional("when"), rule.unknown);
  rule.what = map.required("what").text();
  if (const auto remedy = map.optional("remedy")) rule.remedy = remedy.text();
  map.finish();
  return rule;
}

Incompatibility read_incompatibility(const base::Yaml& yaml) {
  using findings::Severity;
  Unknown unknown;  // affects each of its rules
  OpenMap map(yaml, unknown);
  Incompatibility incompatibility;
  auto& description = incompatibility.description;
  const auto id = map.required("id");
  description.id = id.text();
  if (description.id.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") !=
      std::string::npos)
    id.add_problem("an ID has only lower-case letters, digits and hyphens");
  description.severity = parse_enum<Severity>(
      map.required("severity"),
      {{"note", Severity::note}, {"error", Severity::error}, {"risk", Severity::risk}},
      unknown);
  description.why = map.required("why").text();
  description.explanation = map.required("explanation").text();
  description.source = map.required("source").text();

  incompatibility.remedy = map.required("remedy").text();
  if (const auto ends = map.optional("ends_with_upgrade"))
    incompatibility.ends_with_upgrade = ends.flag();

  const auto rules = map.optional("rules");
  map.finish();
  for (const auto& item : rules ? rules.items() : std::vector<base::Yaml>())
    incompatibility.rules.emplace_back(read_rule(item)).unknown.append_range(unknown);
  // Its rules may be under the key that is unknown.
  if (incompatibility.rules.empty() && !unknown.empty()) {
    auto& rule = incompatibility.rules.emplace_back();
    rule.kind = Kind::unknown;
    rule.what = description.why;
    rule.unknown = unknown;
  }
  return incompatibility;
}

Milestone read_milestone(const base::Yaml& yaml, Unknown& unknown) {
  OpenMap map(yaml, unknown);
  Milestone milestone;
  milestone.since = read_version(map.required("since"));
  milestone.index = static_cast<int>(map.required("index").number_between(0, 1000));
  milestone.api_level = static_cast<int>(map.required("api_level").number_between(0, 1000));
  map.finish();
  return milestone;
}

std::vector<ReloadRule> read_reload_rules(const base::Yaml& list) {
  using enum ReloadRule::Effect;
  std::vector<ReloadRule> rules;
  for (const auto& item : list.items()) {
    auto& rule = rules.emplace_back();
    OpenMap map(item, rule.unknown);
    if (const auto keys = map.optional("keys")) rule.keys = keys.texts();
    rule.versions = read_range(map.optional("versions"));
    if (const auto when = map.optional("when")) rule.when = read_argument(when);
    add_unknown_operators(rule.unknown, rule.when);
    for (const auto& fact : find_unknown_reload_facts(rule.when))
      rule.unknown.push_back(fmt::format("the condition '{}'", fact));
    if (!rule.unknown.empty()) rule.when = {};
    if (const auto effect = map.optional("effect"))
      rule.effect = parse_enum<ReloadRule::Effect>(
          effect, {{"reload", reload}, {"restart", restart}}, rule.unknown);
    if (const auto what = map.optional("what")) rule.what = what.text();
    map.finish();
  }
  return rules;
}

IntendedChange read_intended_change(const base::Yaml& yaml, Unknown& unknown) {
  OpenMap map(yaml, unknown);
  IntendedChange change{.since = read_version(map.required("since")),
                        .operation = map.required("operation").text(),
                        .steps = read_argument(map.required("steps")).texts(),
                        .what = map.required("what").text(),
                        .source = map.required("source").text()};
  map.finish();
  return change;
}

Series read_series(const base::Yaml& yaml, Unknown& unknown) {
  constexpr int kLastPatch = 999;  // the releases of a series are enumerated
  OpenMap map(yaml, unknown);
  const auto last = map.required("last");
  Series series{.last = read_version(last),
                .is_supported = parse_enum<bool>(
                    map.required("support"), {{"current", true}, {"ended", false}}, unknown)};
  if (series.last.patch > kLastPatch)
    last.add_problem(fmt::format("the patch number is above {}", kLastPatch));
  const auto untagged = map.optional("untagged");
  for (const auto& patch : untagged ? untagged.items() : std::vector<base::Yaml>())
    series.untagged.push_back(static_cast<int>(patch.number_between(1, kLastPatch)));
  map.finish();
  return series;
}

Advisory read_advisory(const base::Yaml& yaml, Unknown& unknown) {
  OpenMap map(yaml, unknown);
  Advisory advisory{.id = map.required("id").text(),
                    .severity = map.required("severity").text(),
                    .affects = read_range(map.required("affects")),
                    .what = map.required("what").text()};
  map.finish();
  return advisory;
}

// Reports the format instead of all the problems that follow from it.
bool has_known_format(const base::Yaml& yaml) {
  const auto format = base::YamlMap(yaml).optional("format");
  if (yaml.kind() != base::Yaml::Kind::map) return false;
  if (!format) {
    yaml.add_problem("this is not a release catalog, because it has no `format`",
                     "use src/rules/rules.yaml of natsctl's source");
    return false;
  }
  const auto number = format.number_between(1, std::numeric_limits<int>::max());
  if (number <= kCatalogFormat) return true;
  format.add_problem(
      fmt::format("the catalog has format {}, and this natsctl reads {}", number, kCatalogFormat),
      "update natsctl");
  return false;
}

}  // namespace

Rules read_rules(const std::string& file, const std::string& text, base::Problems& problems) {
  Rules rules;
  const auto yaml = base::Yaml::read(file, text, problems);
  if (!yaml || !has_known_format(yaml)) return rules;

  OpenMap map(yaml, rules.unknown);
  map.required("format");
  rules.reviewed = map.required("reviewed").text();
  const auto series = map.required("series");
  for (const auto& item : series.items())
    rules.series.push_back(read_series(item, rules.unknown));
  if (series && rules.series.empty()) series.add_problem("the catalog has no series");
  std::ranges::sort(rules.series, {}, &Series::last);
  for (const auto& [name, range] : map.required("behaviors").fields())
    rules.behaviors[name] = read_range(range);
  for (const auto& item : map.required("advisories").items())
    rules.advisories.push_back(read_advisory(item, rules.unknown));
  for (const auto& item : map.required("milestones").items())
    rules.milestones.push_back(read_milestone(item, rules.unknown));
  rules.reload_keys = read_reload_rules(map.required("reload_keys"));
  rules.reload_bugs = read_reload_rules(map.required("reload_bugs"));
  if (const auto changes = map.optional("intended_changes")) {
    for (const auto& item : changes.items())
      rules.intended_changes.push_back(read_intended_change(item, rules.unknown));
  }

  for (const auto& item : map.required("incompatibilities").items()) {
    auto incompatibility = read_incompatibility(item);
    const auto& id = incompatibility.description.id;
    if (rules.find(id)) item.add_problem("duplicate ID '" + id + "'");
    rules.incompatibilities.push_back(std::move(incompatibility));
  }
  map.finish();
  return rules;
}

base::Result<Rules> read_catalog(const std::string& file, const std::string& text) {
  base::Problems problems;
  auto rules = read_rules(file, text, problems);
  if (!problems.empty())
    return base::Error(base::ErrorCode::invalid, std::string(base::trim(base::to_text(problems))));

  const auto& own = built_in_rules();
  for (const auto& [name, range] : rules.behaviors) {
    if (!own.behaviors.contains(name)) rules.unknown.push_back("the behavior '" + name + "'");
  }
  rules.behaviors.insert_range(own.behaviors);
  for (const auto& one : own.incompatibilities) {
    if (!rules.find(one.description.id)) rules.incompatibilities.emplace_back(one).rules.clear();
  }
  return rules;
}

const Rules& built_in_rules() {
  static const Rules rules = [] {
    base::Problems problems;
    auto read = read_rules("src/rules/rules.yaml", std::string(built_in_text()), problems);
    assert(problems.empty());
    return read;
  }();
  return rules;
}

}  // namespace rules
