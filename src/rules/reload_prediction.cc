// SPDX-License-Identifier: Apache-2.0
#include "rules/reload_prediction.h"

#include "base/text.h"
#include "nats/subject.h"
#include "rules/pattern.h"

#include <algorithm>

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
  const auto text =
      restarts && rule.what.empty() ? key : base::replace_all(rule.what, "{key}", key);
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

}  // namespace

ReloadPrediction predict_reload(const Rules& rules, const ReloadFacts& facts) {
  constexpr const char* kEditNames[] = {"added", "removed", "increased", "changed"};
  auto settings = base::Json::object({{"has_jetstream", facts.has_jetstream},
                                      {"conf", facts.conf},
                                      {"file", facts.file},
                                      {"flags", keys_from_flags(facts.conf, facts.file)},
                                      {"clients", facts.clients},
                                      {"has_leaf_nodes", facts.has_leaf_nodes},
                                      {"has_discovered_gateways", facts.has_discovered_gateways}});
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
  unlisted.effect = ReloadRule::Effect::restart;
  for (const auto& change : facts.changes) {
    settings.set("key", change.key);
    settings.set("edit", kEditNames[static_cast<int>(change.edit)]);
    const auto rule = std::ranges::find_if(rules.reload_keys, [&](const ReloadRule& row) {
      return covers_key(row, change.key) && applies(row);
    });
    add_effect(prediction, rule == rules.reload_keys.end() ? unlisted : *rule, change.key);
  }

  if (!prediction.restart_reasons.empty()) prediction.caveats.clear();
  return prediction;
}

}  // namespace rules
