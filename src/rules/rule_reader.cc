// SPDX-License-Identifier: Apache-2.0
#include "rules/rule_reader.h"

#include "base/yaml.h"
#include "rules/conditions.h"

#include <cassert>

namespace rules {

namespace {

template <class E>
E parse_enum(const base::Yaml& yaml, const std::vector<std::pair<std::string, E>>& choices) {
  const auto text = yaml.text();
  for (const auto& [word, value] : choices) {
    if (word == text) return value;
  }
  if (yaml.kind() == base::Yaml::Kind::scalar)
    yaml.add_problem("'" + text + "' is not a valid value");
  return choices.front().second;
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

std::vector<When> read_conditions(const base::Yaml& yaml) {
  std::vector<When> when;
  if (!yaml) return when;
  for (const auto& [name, argument] : yaml.fields()) {
    when.push_back({name, read_argument(argument)});
    if (!find_condition(name)) argument.add_problem("unknown condition '" + name + "'");
  }
  return when;
}

Rule read_rule(const base::Yaml& yaml) {
  base::YamlMap map(yaml);
  Rule rule;
  rule.kind = parse_enum<Kind>(map.required("kind"),
                               {{"upgrade", Kind::upgrade},
                                {"restart", Kind::restart},
                                {"downgrade", Kind::downgrade},
                                {"chosen-downgrade", Kind::chosen_downgrade},
                                {"mixed-mesh", Kind::mixed_mesh},
                                {"bad-release", Kind::bad_release},
                                {"start", Kind::start},
                                {"new-release", Kind::new_release},
                                {"config-key", Kind::config_key}});
  rule.from = read_range(map.optional("from"));
  rule.to = read_range(map.optional("to"));
  rule.when = read_conditions(map.optional("when"));
  rule.what = map.required("what").text();
  if (const auto remedy = map.optional("remedy")) rule.remedy = remedy.text();
  map.finish();
  return rule;
}

Incompatibility read_incompatibility(const base::Yaml& yaml) {
  using findings::Severity;
  base::YamlMap map(yaml);
  Incompatibility incompatibility;
  auto& description = incompatibility.description;
  description.id = map.required("id").text();
  description.severity = parse_enum<Severity>(
      map.required("severity"),
      {{"note", Severity::note}, {"risk", Severity::risk}, {"error", Severity::error}});
  description.why = map.required("why").text();
  description.explanation = map.required("explanation").text();
  description.source = map.required("source").text();

  incompatibility.remedy = map.required("remedy").text();
  if (const auto ends = map.optional("ends_with_upgrade"))
    incompatibility.ends_with_upgrade = ends.flag();

  if (const auto rules = map.optional("rules")) {
    for (const auto& item : rules.items())
      incompatibility.rules.push_back(read_rule(item));
  }
  map.finish();
  return incompatibility;
}

Milestone read_milestone(const base::Yaml& yaml) {
  base::YamlMap map(yaml);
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
    base::YamlMap map(item);
    auto& rule = rules.emplace_back();
    if (const auto keys = map.optional("keys")) rule.keys = read_argument(keys).texts();
    rule.versions = read_range(map.optional("versions"));
    if (const auto when = map.optional("when")) rule.when = read_argument(when);
    if (const auto effect = map.optional("effect"))
      rule.effect =
          parse_enum<ReloadRule::Effect>(effect, {{"reload", reload}, {"restart", restart}});
    if (const auto what = map.optional("what")) rule.what = what.text();
    map.finish();
  }
  return rules;
}

IntendedChange read_intended_change(const base::Yaml& yaml) {
  base::YamlMap map(yaml);
  IntendedChange change{.since = read_version(map.required("since")),
                        .operation = map.required("operation").text(),
                        .steps = read_argument(map.required("steps")).texts(),
                        .what = map.required("what").text(),
                        .source = map.required("source").text()};
  map.finish();
  return change;
}

Series read_series(const base::Yaml& yaml) {
  base::YamlMap map(yaml);
  Series series{.last = read_version(map.required("last")),
                .is_supported = parse_enum<bool>(map.required("support"),
                                                 {{"ended", false}, {"current", true}})};
  map.finish();
  return series;
}

Advisory read_advisory(const base::Yaml& yaml) {
  base::YamlMap map(yaml);
  Advisory advisory{.id = map.required("id").text(),
                    .severity = map.required("severity").text(),
                    .affects = read_range(map.required("affects")),
                    .what = map.required("what").text()};
  map.finish();
  return advisory;
}

}  // namespace

Rules read_rules(const std::string& file, const std::string& text, base::Problems& problems) {
  Rules rules;
  const auto yaml = base::Yaml::read(file, text, problems);
  if (!yaml) return rules;

  base::YamlMap map(yaml);
  rules.reviewed = map.required("reviewed").text();
  for (const auto& item : map.required("series").items())
    rules.series.push_back(read_series(item));
  for (const auto& item : map.required("advisories").items())
    rules.advisories.push_back(read_advisory(item));
  for (const auto& item : map.required("milestones").items())
    rules.milestones.push_back(read_milestone(item));
  rules.reload_keys = read_reload_rules(map.required("reload_keys"));
  rules.reload_bugs = read_reload_rules(map.required("reload_bugs"));
  if (const auto changes = map.optional("intended_changes")) {
    for (const auto& item : changes.items())
      rules.intended_changes.push_back(read_intended_change(item));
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
