// SPDX-License-Identifier: Apache-2.0

// Subject mappings and limits of accounts.
#include "base/text.h"
#include "broker/server/account_options.h"
#include "broker/subjects/subject.h"

namespace broker {
namespace {

using nats::ConfigField;
using nats::ConfigValue;
using Kind = ConfigValue::Kind;

constexpr std::int64_t kMaxWeight = 100;

// Reads the weight of a destination: 10, "10" or "10%". Returns false if it is invalid.
bool read_weight(const ConfigField& field, MappingDestination& to, ConfigReport& report) {
  const ConfigValue& value = field.value;
  std::int64_t weight = 0;
  if (value.is(Kind::integer)) {
    weight = value.as_integer();
  } else if (value.is(Kind::text)) {
    std::string text = value.as_text();
    if (text.ends_with('%')) text.pop_back();
    const auto number = base::parse_int(text);
    if (!number) {
      report.error(value, "Invalid weight " + base::in_quotes(text) + " for mapping destination");
      return false;
    }
    weight = *number;
  } else {
    report.error(value, "Unknown entry type for weight of " + go_value_text(value) + "\n");
    return false;
  }

  if (weight < 0 || weight > kMaxWeight) {
    report.error(value, "Invalid weight " + std::to_string(weight) + " for mapping destination");
    return false;
  }
  to.weight = static_cast<int>(weight);
  return true;
}

// As in nats-server, a type mismatch is reported at the position of the enclosing value.
std::optional<std::string> read_string_field(const ConfigField& field,
                                             const ConfigValue& item,
                                             ConfigReport& report) {
  if (field.value.is(Kind::text)) return field.value.as_text();
  report.error(item,
               "interface conversion: interface {} is " + go_type(field.value) + ", not string");
  return std::nullopt;
}

// { destination, weight, cluster }. Reports an error and returns no value if it is invalid.
std::optional<MappingDestination> read_destination(const ConfigValue& item, ConfigReport& report) {
  if (!item.is(Kind::map)) {
    report.error(item, "Expected an entry for the mapping destination");
    return std::nullopt;
  }

  MappingDestination to;
  bool has_weight = false;
  for (const ConfigField& field : item.fields()) {
    const std::string key = base::lower(field.key);
    if (key == "dest" || key == "destination") {
      const auto subject = read_string_field(field, item, report);
      if (!subject) return std::nullopt;
      to.subject = *subject;
    } else if (key == "weight") {
      if (!read_weight(field, to, report)) return std::nullopt;
      has_weight = true;
    } else if (key == "cluster") {
      const auto cluster = read_string_field(field, item, report);
      if (!cluster) return std::nullopt;
      to.cluster = *cluster;
    } else {
      report.error(field.value,
                   "Unknown field " + base::in_quotes(field.key) + " for mapping destination");
      return std::nullopt;
    }
  }

  if (has_weight) return to;
  report.error(item, "Missing weight for mapping destination " + base::in_quotes(to.subject));
  return std::nullopt;
}

void read_mapping(const ConfigField& block,
                  const ConfigField& field,
                  AccountRules& account,
                  ConfigReport& report) {
  if (!is_valid_subject(field.key)) {
    return report.error(block.value,
                        "Subject " + base::in_quotes(field.key) + " is not a valid subject");
  }

  Mapping mapping{.source = field.key};
  std::string context = "Error adding mapping for " + base::in_quotes(field.key);
  if (field.value.is(Kind::text)) {
    mapping.destinations = {{.subject = field.value.as_text()}};
    context += " to " + base::in_quotes(field.value.as_text());
  } else if (field.value.is(Kind::list)) {
    for (const ConfigValue& item : field.value.items()) {
      if (auto to = read_destination(item, report)) mapping.destinations.push_back(*std::move(to));
    }
  } else {
    auto to = read_destination(field.value, report);
    if (!to) return;
    mapping.destinations.push_back(*std::move(to));
  }

  SubjectMappings trial;
  if (const auto added = trial.add(mapping); !added)
    return report.error(field.value, context + " : " + added.error().what);
  account.mappings.push_back(std::move(mapping));
}

}  // namespace

void read_mappings(const ConfigField& field, AccountRules& account, ConfigReport& report) {
  for (const ConfigField& each : report.map(field))
    read_mapping(field, each, account, report);
}

void read_account_limits(const ConfigField& field, AccountRules& account, ConfigReport& report) {
  if (!field.value.is(Kind::map)) {
    return report.error(
        field.value,
        "Expected account limits to be a map/struct, got " + go_value_text(field.value));
  }

  for (const ConfigField& inner : field.value.fields()) {
    const std::string key = base::lower(inner.key);
    AccountLimits& limits = account.limits;
    std::int64_t* limit = nullptr;
    if (key == "max_connections" || key == "max_conn") limit = &limits.max_connections;
    if (key == "max_subscriptions" || key == "max_subs") limit = &limits.max_subscriptions;
    if (key == "max_payload" || key == "max_pay") limit = &limits.max_payload;
    if (key == "max_leafnodes" || key == "max_leafs") limit = &limits.max_leafnodes;
    if (limit != nullptr) {
      *limit = report.integer(inner).value_or(*limit);
    } else if (!inner.used_as_variable) {
      report.error(inner.value,
                   "Unknown field " + base::in_quotes(inner.key) + " parsing account limits");
    }
  }
}

}  // namespace broker
