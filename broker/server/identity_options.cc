// SPDX-License-Identifier: Apache-2.0
#include "broker/server/identity_options.h"

#include "base/text.h"

#include <algorithm>

namespace broker {

using nats::ConfigField;
using nats::ConfigValue;

std::string normalize_tag(std::string_view tag) {
  return base::lower(base::trim(tag));
}

void read_tags(const ConfigField& field, Options& options, ConfigReport& report) {
  if (!field.value.is(ConfigValue::Kind::text) && !field.value.is(ConfigValue::Kind::list)) {
    report.error(field.value, "error parsing tags: unsupported type " + go_type(field.value));
    return;
  }
  const auto tags = report.texts(field);
  if (!tags) return;
  options.tags.clear();
  for (const std::string& each : *tags) {
    std::string tag = normalize_tag(each);
    const bool is_duplicate = std::ranges::contains(options.tags, tag);
    if (!tag.empty() && !is_duplicate) options.tags.push_back(std::move(tag));
  }
}

void read_metadata(const ConfigField& field, Options& options, ConfigReport& report) {
  if (!field.value.is(ConfigValue::Kind::map)) {
    report.error(field.value, "error parsing metadata: unsupported type " + go_type(field.value));
    return;
  }
  for (const ConfigField& inner : field.value.fields())
    options.metadata[inner.key] = report.text(inner).value_or("");
}

}  // namespace broker
