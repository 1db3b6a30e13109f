// SPDX-License-Identifier: Apache-2.0
#include "plan/lame_duck_settings.h"

namespace plan {

base::nanoseconds duration_in(const nats::ConfigValue& config,
                              std::string_view key,
                              base::nanoseconds fallback) {
  const auto* value = config.find(key);
  if (value == nullptr) return fallback;
  if (value->is(nats::ConfigValue::Kind::integer)) return std::chrono::seconds(value->as_integer());
  if (!value->is(nats::ConfigValue::Kind::text)) return fallback;
  const auto duration = base::parse_duration(value->as_text());
  return duration ? *duration : fallback;
}

Policy::Drain lame_duck_settings(const nats::ConfigValue& config, const Policy::Drain& fallback) {
  auto drain = fallback;
  drain.duration = duration_in(config, "lame_duck_duration", fallback.duration);
  drain.grace = duration_in(config, "lame_duck_grace_period", fallback.grace);
  return drain;
}

}  // namespace plan
