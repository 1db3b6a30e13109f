// SPDX-License-Identifier: Apache-2.0
#include "broker/server/ocsp_options.h"

#include "base/text.h"

#include <map>

namespace broker {
namespace {

using nats::ConfigField;
using nats::ConfigValue;
using Kind = ConfigValue::Kind;

std::optional<OcspMode> find_mode(const std::string& name) {
  static const std::map<std::string, OcspMode, std::less<>> kModes = {{"auto", OcspMode::automatic},
                                                                      {"always", OcspMode::always},
                                                                      {"must", OcspMode::must},
                                                                      {"never", OcspMode::never}};
  const auto found = kModes.find(base::lower(name));
  if (found == kModes.end()) return std::nullopt;
  return found->second;
}

// Accepts a number of seconds or a duration; returns false for other types. Negative values are
// ignored.
bool read_seconds(const ConfigValue& value, base::nanoseconds& out) {
  std::optional<base::nanoseconds> read;
  if (value.is(Kind::integer)) {
    read = std::chrono::seconds(value.as_integer());
  } else if (value.is(Kind::real)) {
    read = std::chrono::duration_cast<base::nanoseconds>(
        std::chrono::duration<double>(value.as_real()));
  } else if (const auto text = base::parse_duration(value.as_text());
             value.is(Kind::text) && text) {
    read = *text;
  }
  if (read && *read >= base::nanoseconds(0)) out = *read;
  return read.has_value();
}

}  // namespace

std::optional<OcspSettings> read_ocsp(const ConfigField& field, ConfigReport& report) {
  const ConfigValue& value = field.value;
  OcspSettings ocsp;
  const std::string prefix = "error parsing ocsp config: unsupported ";
  if (value.is(Kind::boolean)) {
    ocsp.mode = value.as_boolean() ? OcspMode::automatic : OcspMode::never;
    return ocsp;
  }
  if (!value.is(Kind::map)) {
    report.error(value, prefix + "type " + go_type(value));
    return std::nullopt;
  }

  for (const ConfigField& inner : value.fields()) {
    if (inner.key == "mode") {
      const auto name = report.text(inner);
      const auto mode = name ? find_mode(*name) : std::nullopt;
      if (name && !mode) report.error(inner.value, prefix + "ocsp mode string");
      ocsp.mode = mode.value_or(ocsp.mode);
    } else if (inner.key == "url") {
      if (const auto url = report.text(inner)) ocsp.urls = {*url};
    } else if (inner.key == "urls") {
      if (const auto urls = report.texts(inner)) ocsp.urls = *urls;
    } else {
      report.error(inner.value, prefix + "field string");
      return std::nullopt;
    }
  }
  return ocsp;
}

std::string read_peer_status(const ConfigField& field, std::optional<PeerStatusRules>& rules) {
  const ConfigValue& value = field.value;
  const std::string prefix = "error parsing tls peer config, ";
  PeerStatusRules read;
  bool on = value.is(Kind::boolean) && value.as_boolean();
  if (!value.is(Kind::boolean) && !value.is(Kind::map)) {
    return "error parsing ocsp peer config: unsupported type *conf.token";
  }

  const std::map<std::string, bool*, std::less<>> flags = {
      {"verify", &on},
      {"warn_only", &read.warn_only},
      {"unknown_is_good", &read.unknown_is_good},
      {"allow_when_ca_unreachable", &read.allow_when_unreachable}};
  const std::map<std::string, base::nanoseconds*, std::less<>> times = {
      {"ca_timeout", &read.timeout},
      {"allowed_clockskew", &read.clock_skew},
      {"cache_ttl_when_next_update_unset", &read.ttl_without_end}};

  for (const ConfigField& inner : value.fields()) {
    const std::string key = base::lower(inner.key);
    if (const auto flag = flags.find(key); flag != flags.end() && inner.value.is(Kind::boolean)) {
      *flag->second = inner.value.as_boolean();
    } else if (const auto time = times.find(key); time == times.end()) {
      return prefix + "unknown field [" + base::in_quotes(inner.key) + "]";
    } else if (!read_seconds(inner.value, *time->second)) {
      return prefix + "conversion error: unexpected type";
    }
  }
  if (on) rules = read;
  return {};
}

bool read_ocsp_cache(const ConfigField& field, ConfigReport& report) {
  const ConfigValue& value = field.value;
  const std::string prefix = "error parsing OCSP peer cache config, ";
  if (value.is(Kind::boolean)) return false;
  if (!value.is(Kind::map)) {
    // nats-server intends to report a type error here, but reports nothing.
    report.unsupported(field, "it is neither a boolean nor a block");
    return false;
  }

  bool preserve = false;
  for (const ConfigField& inner : value.fields()) {
    const std::string key = base::lower(inner.key);
    const ConfigValue& given = inner.value;
    const std::string type = base::lower(given.as_text());
    base::nanoseconds interval{0};
    if (key == "type" && given.is(Kind::text)) {
      if (type == "none" || type == "local") continue;
      report.error(given, prefix + "unknown type [" + given.as_text() + "]");
    } else if (key == "local_store" && given.is(Kind::text)) {
      report.unsupported(inner, "responses are cached in memory");
    } else if (key == "preserve_revoked" && given.is(Kind::boolean)) {
      preserve = given.as_boolean();
    } else if (key != "save_interval") {
      report.error(given, prefix + "unknown field [" + base::in_quotes(inner.key) + "]");
    } else if (!read_seconds(given, interval)) {
      report.error(given, prefix + "conversion error: unexpected type");
    }
  }
  return preserve;
}

}  // namespace broker
