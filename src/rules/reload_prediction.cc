// SPDX-License-Identifier: Apache-2.0
#include "rules/reload_prediction.h"

#include "base/text.h"
#include "nats/subject.h"
#include "rules/pattern.h"

#include <algorithm>

#include <fmt/format.h>

namespace rules {

namespace {

bool covers_key(const ReloadRule& rule, const std::string& key) {
  // Keys are dotted paths with wildcards, like subjects.
  return std::ranges::any_of(rule.keys, [&](const std::string& listed) {
    return nats::covers_subject(listed, key) || nats::covers_subject(listed + ".>", key);
  });
}

void add_effect(ReloadPrediction& prediction, const ReloadRule& rule, const std::string& key) {
  const bool restarts = rule.effect == ReloadRule::Effect::restart;
  auto& texts = restarts ? prediction.restart_reasons : prediction.caveats;
  auto text = restarts && rule.what.empty() ? key : base::replace_all(rule.what, "{key}", key);
  if (!rule.unknown.empty()) {
    text = fmt::format("{} (unknown: natsctl does not understand {} in the catalog)",
                       text.empty() ? key : text,
                       rule.unknown.front());
  }
  if (!text.empty() && !std::ranges::contains(texts, text)) texts.push_back(text);
}

// Returns the paths of the values that flags set or change, such as "tls.cert_file".
std::vector<std::string> keys_from_flags(const base::Json& conf, const base::Json& file) {
  std::vector<std::string> keys;
  for (const auto& [key, value] : conf.fields()) {
    if (value == file[key]) continue;
    if (!value.is_object()) keys.push_back(key);
    for (const auto& inner : keys_from_flags(value, file[key]))
      keys.push_back(key + "." + inner);
  }
  return keys;
}

base::Json settings_for(const ReloadFacts& facts) {
  return base::Json::object({{"key", ""},
                             {"edit", ""},
                             {"has_jetstream", facts.has_jetstream},
                             {"conf", facts.conf},
                             {"file", facts.file},
                             {"flags", keys_from_flags(facts.conf, facts.file)},
                             {"clients", facts.clients},
                             {"has_leaf_nodes", facts.has_leaf_nodes},
                             {"has_discovered_gateways", facts.has_discovered_gateways},
                             {"has_only_system_account", facts.has_only_system_account}});
}

}  // namespace

ReloadPrediction predict_reload(const Rules& rules, const ReloadFacts& facts) {
  constexpr const char* kEditNames[] = {"added", "removed", "increased", "changed"};
  auto settings = settings_for(facts);
  const auto applies = [&](const ReloadRule& rule) {
    return rule.versions.contains(facts.version) &&
           (rule.when.is_null() || matches_pattern(settings, rule.when));
  };

  ReloadPrediction prediction;
  for (const auto& bug : rules.reload_bugs) {
    const auto is_affected = [&](const ChangedKey& change) { return covers_key(bug, change.key); };
    if (applies(bug) && (bug.keys.empty() || std::ranges::any_of(facts.changes, is_affected)))
      add_effect(prediction, bug, {});
  }

  ReloadRule unlisted;
  if (facts.can_reload != true) unlisted.effect = ReloadRule::Effect::restart;
  for (const auto& change : facts.changes) {
    settings.set("key", change.key);
    settings.set("edit", kEditNames[static_cast<int>(change.edit)]);
    const auto rule = std::ranges::find_if(rules.reload_keys, [&](const ReloadRule& row) {
      return covers_key(row, change.key) && applies(row);
    });
    const bool is_listed = rule != rules.reload_keys.end();
    if (is_listed) add_effect(prediction, *rule, change.key);
    if (!is_listed || !rule->unknown.empty()) add_effect(prediction, unlisted, change.key);
  }
  if (facts.can_reload == false && prediction.restart_reasons.empty())
    prediction.restart_reasons.emplace_back("a change that the server refuses to reload");

  if (!prediction.restart_reasons.empty()) prediction.caveats.clear();
  return prediction;
}

std::vector<std::string> find_unknown_reload_facts(const base::Json& pattern) {
  const auto known = settings_for({});
  std::vector<std::string> keys;
  for (const auto& alternative : pattern.items())
    keys.append_range(find_unknown_reload_facts(alternative));
  for (const auto& [key, value] : pattern.fields()) {
    const auto is_named = [&](const auto& fact) {
      return fact.first == key.substr(0, key.find('.'));
    };
    if (std::ranges::none_of(known.fields(), is_named)) keys.push_back(key);
  }
  return keys;
}

}  // namespace rules
