// SPDX-License-Identifier: Apache-2.0
#include "base/text.h"
#include "broker/server/options_reader.h"
#include "broker/subjects/subject.h"

namespace broker {
namespace {

using nats::ConfigField;
using nats::ConfigValue;
using Kind = ConfigValue::Kind;

// A valid subject, or "subject queue" for subscriptions.
bool is_valid_entry(const std::string& entry) {
  const auto words = base::split(entry, ' ');
  return words.size() <= 2 && is_valid_subject(words[0]);
}

// As in nats-server, only errors in allow and deny lists have a position.
void check_subjects(const std::vector<std::string>& entries,
                    const ConfigValue* location,
                    ConfigReport& report) {
  for (const std::string& entry : entries) {
    if (is_valid_entry(entry)) continue;
    const std::string what = "subject \"" + entry + "\" is not a valid subject";
    if (location == nullptr) return report.errors.push_back(what);
    return report.error(*location, what);
  }
}

std::vector<std::string> read_subjects(const ConfigValue& value, ConfigReport& report) {
  if (value.is(Kind::text)) {
    return {value.as_text()};
  }
  std::vector<std::string> out;
  if (!value.is(Kind::list)) {
    report.error(value,
                 "Expected subject permissions to be a subject, or array of subjects, got " +
                     go_type(value));
    return out;
  }

  for (const ConfigValue& item : value.items()) {
    if (!item.is(Kind::text)) {
      report.error(item, "Subject in permissions array cannot be cast to string");
      continue;
    }
    out.push_back(item.as_text());
  }
  return out;
}

// An empty list allows everything, like a missing one.
void set_allow_list(std::vector<std::string> subjects, SubjectRules& rules) {
  if (!subjects.empty()) rules.allow = std::move(subjects);
}

SubjectRules read_subject_rules(const ConfigField& field, ConfigReport& report) {
  SubjectRules rules;
  if (!field.value.is(Kind::map)) {
    std::vector<std::string> subjects = read_subjects(field.value, report);
    check_subjects(subjects, nullptr, report);
    set_allow_list(std::move(subjects), rules);
    return rules;
  }

  for (const ConfigField& inner : field.value.fields()) {
    const std::string key = base::lower(inner.key);
    if (key == "allow") {
      std::vector<std::string> subjects = read_subjects(inner.value, report);
      check_subjects(subjects, &inner.value, report);
      set_allow_list(std::move(subjects), rules);
    } else if (key == "deny") {
      rules.deny = read_subjects(inner.value, report);
      check_subjects(rules.deny, &inner.value, report);
    } else if (!inner.used_as_variable) {
      report.error(inner.value,
                   "Unknown field name \"" + inner.key +
                       "\" parsing subject permissions, only 'allow' or 'deny' are "
                       "permitted");
    }
  }
  return rules;
}

std::optional<ResponseRules> read_responses(const ConfigField& field, ConfigReport& report) {
  if (field.value.is(Kind::boolean)) {
    if (!field.value.as_boolean()) return std::nullopt;
    return ResponseRules{};
  }
  if (!field.value.is(Kind::map)) {
    report.error(field.value, "error parsing response permissions, expected a boolean or a map");
    return std::nullopt;
  }

  ResponseRules rules;
  for (const ConfigField& inner : field.value.fields()) {
    const std::string key = base::lower(inner.key);
    if (key == "max" || key == "max_msgs" || key == "max_messages" || key == "max_responses") {
      if (const auto value = report.integer(inner); value && *value != 0) rules.max = *value;
    } else if (key == "expires" || key == "expiration" || key == "ttl") {
      const auto value = report.duration_text(inner);
      if (value && *value != base::nanoseconds(0)) rules.expires = *value;
    } else if (!inner.used_as_variable) {
      report.error(inner.value, "Unknown field \"" + inner.key + "\" parsing permissions");
    }
  }
  return rules;
}

}  // namespace

PermissionRules read_permissions(const ConfigField& block, ConfigReport& report) {
  PermissionRules rules;
  if (!block.value.is(Kind::map)) {
    report.error(block.value,
                 "Expected permissions to be a map/struct, got " + go_value_text(block.value));
    return rules;
  }

  for (const ConfigField& field : block.value.fields()) {
    const std::string key = base::lower(field.key);
    if (key == "pub" || key == "publish" || key == "import") {
      rules.publish = read_subject_rules(field, report);
    } else if (key == "sub" || key == "subscribe" || key == "export") {
      rules.subscribe = read_subject_rules(field, report);
    } else if (key == "publish_allow_responses" || key == "allow_responses") {
      rules.allow_responses = read_responses(field, report);
    } else if (!field.used_as_variable) {
      report.error(field.value, "Unknown field \"" + field.key + "\" parsing permissions");
    }
  }
  return rules;
}

}  // namespace broker
