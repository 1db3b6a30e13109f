// SPDX-License-Identifier: Apache-2.0
#include "broker/server/config_report.h"

#include "base/text.h"

#include <algorithm>
#include <limits>

namespace broker {

using nats::ConfigField;
using nats::ConfigValue;

namespace {
using Kind = ConfigValue::Kind;
}

std::string go_type(const ConfigValue& value) {
  switch (value.kind()) {
    case Kind::text:
      return "string";
    case Kind::integer:
      return "int64";
    case Kind::real:
      return "float64";
    case Kind::boolean:
      return "bool";
    case Kind::time:
      return "time.Time";
    case Kind::list:
      return "[]interface {}";
    case Kind::map:
      return "map[string]interface {}";
  }
  return {};
}

std::string go_value_text(const ConfigValue& value) {
  switch (value.kind()) {
    case Kind::integer:
      return std::to_string(value.as_integer());
    case Kind::boolean:
      return value.as_boolean() ? "true" : "false";
    case Kind::text:
    case Kind::time:
      return value.as_text();
    case Kind::map:
      return value.fields().empty() ? "map[]" : go_type(value);
    default:
      return go_type(value);
  }
}

base::Result<nats::Url> read_server_url(std::string_view text) {
  if (text.ends_with(":-1")) return base::Error(base::ErrorCode::invalid, "invalid port");
  return nats::Url::parse(text);
}

std::vector<std::string> ConfigReport::errors_and_warnings() const {
  auto lines = warnings;
  lines.insert(lines.end(), errors.begin(), errors.end());
  return lines;
}

void ConfigReport::error(const ConfigValue& at, const std::string& what) {
  errors.push_back(at.place().text() + ": " + what);
}

void ConfigReport::warn(const ConfigValue& at, const std::string& what) {
  warnings.push_back(at.place().text() + ": " + what);
}

void ConfigReport::unsupported(const ConfigField& field, const std::string& reason) {
  notices.push_back(field.value.place().text() + ": \"" + field.key +
                    "\" has no effect in this broker" + (reason.empty() ? "" : ": " + reason));
}

void ConfigReport::unknown(const ConfigField& field) {
  if (!field.used_as_variable) error(field.value, "unknown field \"" + field.key + "\"");
}

void ConfigReport::wrong_kind(const ConfigValue& value, const std::string& expected) {
  error(value, "interface conversion: interface {} is " + go_type(value) + ", not " + expected);
}

std::optional<std::string> ConfigReport::text(const ConfigField& field) {
  if (field.value.is(Kind::text)) return field.value.as_text();
  wrong_kind(field.value, "string");
  return std::nullopt;
}

std::optional<std::int64_t> ConfigReport::integer(const ConfigField& field) {
  if (field.value.is(Kind::integer)) return field.value.as_integer();
  wrong_kind(field.value, "int64");
  return std::nullopt;
}

std::optional<int> ConfigReport::small_integer(const ConfigField& field) {
  const auto value = integer(field);
  if (!value) return std::nullopt;
  return static_cast<int>(std::clamp<std::int64_t>(
      *value, std::numeric_limits<int>::min(), std::numeric_limits<int>::max()));
}

std::optional<bool> ConfigReport::boolean(const ConfigField& field) {
  if (field.value.is(Kind::boolean)) return field.value.as_boolean();
  wrong_kind(field.value, "bool");
  return std::nullopt;
}

std::optional<base::nanoseconds> ConfigReport::duration_text(const ConfigField& field) {
  const auto value = text(field);
  if (!value) return std::nullopt;
  const auto duration = base::parse_duration(*value);
  if (duration) return *duration;
  error(field.value,
        "error parsing " + base::lower(field.key) + ": time: invalid duration \"" + *value + "\"");
  return std::nullopt;
}

std::optional<base::nanoseconds> ConfigReport::duration(const ConfigField& field) {
  if (field.value.is(Kind::text)) return duration_text(field);
  const std::string key = base::lower(field.key);
  warn(field.value,
       "invalid use of field \"" + key + "\": " + key + " should be converted to a duration");
  const auto seconds = integer(field);
  if (!seconds) return std::nullopt;
  constexpr std::int64_t kMaxSeconds = std::numeric_limits<std::int64_t>::max() / 1'000'000'000;
  return std::chrono::seconds(std::clamp(*seconds, -kMaxSeconds, kMaxSeconds));
}

std::optional<std::vector<std::string>> ConfigReport::texts(const ConfigField& field) {
  if (field.value.is(Kind::text)) return std::vector<std::string>{field.value.as_text()};
  if (!field.value.is(Kind::list)) {
    wrong_kind(field.value, "[]interface {}");
    return std::nullopt;
  }
  std::vector<std::string> out;
  for (const ConfigValue& item : field.value.items()) {
    if (item.is(Kind::text)) {
      out.push_back(item.as_text());
    } else {
      wrong_kind(item, "string");
    }
  }
  return out;
}

std::vector<std::string> ConfigReport::string_array(const ConfigField& field,
                                                    const std::string& what) {
  const std::string unsupported = "error parsing " + what + ": unsupported type ";
  if (field.value.is(Kind::text)) return {field.value.as_text()};
  std::vector<std::string> out;
  if (!field.value.is(Kind::list)) {
    error(field.value, unsupported + go_type(field.value));
    return out;
  }
  for (const ConfigValue& item : field.value.items()) {
    if (item.is(Kind::text)) {
      out.push_back(item.as_text());
    } else {
      error(item, unsupported + "in array " + go_type(item));
    }
  }
  return out;
}

const std::vector<ConfigField>& ConfigReport::map(const ConfigField& field) {
  if (!field.value.is(Kind::map)) wrong_kind(field.value, "map[string]interface {}");
  return field.value.fields();
}

}  // namespace broker
