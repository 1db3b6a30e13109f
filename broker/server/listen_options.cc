// SPDX-License-Identifier: Apache-2.0

// Listen addresses in the config: 4222 or "127.0.0.1:4222".
#include "base/text.h"
#include "broker/server/options_reader.h"

#include <algorithm>

namespace broker {

using nats::ConfigField;
using nats::ConfigValue;

void read_write_timeout(const ConfigField& field,
                        std::optional<WriteTimeout>& timeout,
                        ConfigReport& report) {
  const auto text = report.text(field);
  if (!text) return;
  timeout.reset();
  if (*text == "default") return;
  for (const WriteTimeout each : {WriteTimeout::close, WriteTimeout::retry}) {
    if (*text == to_string(each)) timeout = each;
  }
  if (!timeout) report.error(field.value, "write_timeout must be 'default', 'close' or 'retry'");
}

void read_listen(const ConfigField& field, std::string& host, int& port, ConfigReport& report) {
  const ConfigValue& value = field.value;
  if (value.is(ConfigValue::Kind::integer)) {
    port = report.small_integer(field).value_or(0);
    return;
  }
  if (!value.is(ConfigValue::Kind::text)) {
    report.error(value, "expected port or host:port, got " + go_type(value));
    return;
  }

  const std::string& text = value.as_text();
  const auto colon = text.rfind(':');
  const std::string_view head = std::string_view(text).substr(0, colon);
  const bool bracketed = head.starts_with('[') && head.ends_with(']');
  if (colon == std::string::npos || (!bracketed && head.contains(':'))) {
    report.error(value, "could not parse address string \"" + text + "\"");
    return;
  }

  const auto number = base::parse_int(text.substr(colon + 1));
  if (!number) {
    report.error(value, "could not parse port \"" + text.substr(colon + 1) + "\"");
    return;
  }
  host = bracketed ? head.substr(1, head.size() - 2) : head;
  port = static_cast<int>(std::clamp<std::int64_t>(*number, -1, 65536));
}

}  // namespace broker
