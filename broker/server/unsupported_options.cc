// SPDX-License-Identifier: Apache-2.0
#include "broker/server/unsupported_options.h"

#include "base/text.h"
#include "broker/server/options_reader.h"
#include "broker/server/tls_options.h"

#include <functional>
#include <map>

namespace broker {
namespace {

using nats::ConfigField;
using nats::ConfigValue;
using Kind = ConfigValue::Kind;

using Check = std::function<void(const ConfigField&, ConfigReport&)>;
using Table = std::map<std::string, Check, std::less<>>;

constexpr char kCoreServerOnly[] = "this is a core server";

void check_string(const ConfigField& field, ConfigReport& report) {
  report.text(field);
}

void check_integer(const ConfigField& field, ConfigReport& report) {
  report.integer(field);
}

void check_bool(const ConfigField& field, ConfigReport& report) {
  report.boolean(field);
}

// Checks the fields of a block. If `first_only`, stops at the first invalid value, as nats-server
// does, but not at unknown keys.
void check_fields(const ConfigValue& block,
                  const Table& table,
                  ConfigReport& report,
                  bool first_only = true) {
  for (const ConfigField& field : block.fields()) {
    const auto row = table.find(base::lower(field.key));
    if (row == table.end()) {
      report.unknown(field);
      continue;
    }
    const std::size_t before = report.errors.size();
    row->second(field, report);
    if (first_only && report.errors.size() > before) return;
  }
}

// Accepts a number or a string like "256M".
std::string size_error(const ConfigValue& value) {
  if (value.is(Kind::integer)) return {};
  if (!value.is(Kind::text)) return "must be int64 or string";
  const std::string& size = value.as_text();
  if (size.empty()) return {};
  const std::string digits = size.substr(0, size.size() - 1);
  if (!base::parse_int(digits)) {
    return "strconv.ParseInt: parsing \"" + digits + "\": invalid syntax";
  }
  const bool has_valid_suffix = std::string_view("KMGT").contains(size.back());
  return has_valid_suffix ? "" : "sizes defined as strings must end in K, M, G, T";
}

Check size_check(const std::string& name) {
  return [name](const ConfigField& field, ConfigReport& report) {
    const std::string what = size_error(field.value);
    if (!what.empty()) report.error(field.value, name + " " + what);
  };
}

void check_integer_size(const ConfigField& field, ConfigReport& report) {
  if (field.value.is(Kind::integer)) return;
  report.error(
      field.value,
      "Expected a parseable size for \"" + field.key + "\", got " + go_value_text(field.value));
}

void check_account_bool(const ConfigField& field, ConfigReport& report) {
  if (field.value.is(Kind::boolean)) return;
  report.error(
      field.value,
      "Expected a parseable bool for \"" + field.key + "\", got " + go_value_text(field.value));
}

void check_sync_interval(const ConfigField& field, ConfigReport& report) {
  if (field.value.is(Kind::text) && base::lower(field.value.as_text()) == "always") return;
  report.duration(field);
}

void check_cipher(const ConfigField& field, ConfigReport& report) {
  const auto name = report.text(field);
  if (!name) return;
  const std::string word = base::lower(*name);
  if (word == "chacha" || word == "chachapoly" || word == "aes") return;
  report.error(field.value, "Unknown cipher type: \"" + *name + "\"");
}

void check_batch_limits(const ConfigField& field, ConfigReport& report) {
  static const Table kTable = {
      {"max_inflight_per_stream", check_integer},
      {"max_inflight_total", check_integer},
      {"max_msgs", check_integer},
      {"timeout",
       [](const ConfigField& time, ConfigReport& nested_report) { nested_report.duration(time); }}};
  report.map(field);
  check_fields(field.value, kTable, report);
}

void check_jetstream_limits(const ConfigField& field, ConfigReport& report) {
  static const Table kTable = {{"max_ack_pending", check_integer},
                               {"max_ha_assets", check_integer},
                               {"max_request_batch", check_integer},
                               {"duplicate_window", check_string},
                               {"batch", check_batch_limits}};  // since 2.14
  if (!field.value.is(Kind::map)) {
    return report.error(field.value,
                        "Expected a map to define JetStreamLimits, got " + go_type(field.value));
  }
  check_fields(field.value, kTable, report);
}

void check_tpm(const ConfigField& field, ConfigReport& report) {
  static const Table kTable = {{"keys_file", check_string},
                               {"encryption_password", check_string},
                               {"srk_password", check_string},
                               {"pcr", check_integer},
                               {"cipher", check_cipher}};
  check_fields(field.value, kTable, report);
}

const Table& jetstream_table() {
  static const Table kTable = {{"store", check_string},
                               {"store_dir", check_string},
                               {"storedir", check_string},
                               {"sync", check_sync_interval},
                               {"sync_interval", check_sync_interval},
                               {"max_memory_store", size_check("max_mem_store")},
                               {"max_mem_store", size_check("max_mem_store")},
                               {"max_mem", size_check("max_mem_store")},
                               {"max_file_store", size_check("max_file_store")},
                               {"max_file", size_check("max_file_store")},
                               {"domain", check_string},
                               {"enable", check_bool},
                               {"enabled", check_bool},
                               {"key", check_string},
                               {"ek", check_string},
                               {"encryption_key", check_string},
                               {"prev_key", check_string},
                               {"prev_ek", check_string},
                               {"prev_encryption_key", check_string},
                               {"cipher", check_cipher},
                               {"extension_hint", check_string},
                               {"limits", check_jetstream_limits},
                               {"unique_tag", check_string},
                               {"max_outstanding_catchup", size_check("max_outstanding_catchup")},
                               {"request_queue_limit", check_integer_size},
                               // Since 2.11 and 2.12.
                               {"max_buffered_size", size_check("max_buffered_size")},
                               {"max_buffered_msgs", check_integer_size},
                               {"meta_compact", check_integer},
                               {"meta_compact_size", size_check("meta_compact_size")},
                               {"strict", check_bool},
                               // Since 2.14 and 2.15.
                               {"info_queue_limit", check_integer_size},
                               {"meta_compact_sync", check_bool},
                               {"max_concurrent_io", check_integer},
                               {"tpm", check_tpm}};
  return kTable;
}

const Table& account_table() {
  static const Table kTable = [] {
    Table made;
    for (const char* key : {"max_memory",
                            "max_mem",
                            "mem",
                            "memory",
                            "max_store",
                            "max_file",
                            "max_disk",
                            "store",
                            "disk",
                            "max_streams",
                            "streams",
                            "max_consumers",
                            "consumers",
                            "mem_max_stream_bytes",
                            "memory_max_stream_bytes",
                            "disk_max_stream_bytes",
                            "store_max_stream_bytes",
                            "max_ack_pending"}) {
      made.emplace(key, check_integer_size);
    }
    for (const char* key : {"max_bytes_required", "max_stream_bytes", "max_bytes"})
      made.emplace(key, check_account_bool);
    made.emplace("cluster_traffic", check_string);
    return made;
  }();
  return kTable;
}

// Accepts a boolean, a map, "enabled" or "disabled". Returns whether the feature is enabled.
bool check_switch(const ConfigField& field, const Table& table, ConfigReport& report) {
  const ConfigValue& value = field.value;
  if (value.is(Kind::boolean)) return value.as_boolean();
  if (value.is(Kind::map)) {
    check_fields(value, table, report);
    return true;
  }
  if (!value.is(Kind::text)) {
    report.error(value, "Expected map, bool or string to define JetStream, got " + go_type(value));
    return false;
  }

  const std::string word = base::lower(value.as_text());
  if (word == "enabled" || word == "enable") return true;
  if (word != "disabled" && word != "disable") {
    report.error(
        value, "Expected 'enabled' or 'disabled' for string value, got '" + value.as_text() + "'");
  }
  return false;
}

void check_listen(const ConfigField& field, ConfigReport& report) {
  std::string host;
  int port = 0;
  read_listen(field, host, port, report);
}

void check_max_in_flight(const ConfigField& field, ConfigReport& report) {
  constexpr std::int64_t kMaxInFlight = 0xFFFF;
  const auto value = report.integer(field);
  if (!value || (*value >= 0 && *value <= kMaxInFlight)) return;
  report.error(field.value,
               "invalid value " + std::to_string(*value) + ", should in [0..65535] range");
}

// Returns a check for a duration. Errors use `name`, even if the config uses an alias of the key.
Check duration_check(const std::string& name) {
  return [name](const ConfigField& field, ConfigReport& report) {
    ConfigField named = field;
    named.key = name;
    report.duration(named);
  };
}

void check_mqtt_authorization(const ConfigField& field, ConfigReport& report) {
  static const Table kTable = {{"user", check_string},
                               {"username", check_string},
                               {"pass", check_string},
                               {"password", check_string},
                               {"token", check_string},
                               {"timeout", [](const ConfigField&, ConfigReport&) {}}};
  report.map(field);
  check_fields(field.value, kTable, report);
}

const Table& mqtt_table() {
  static const Table kTable = {
      {"listen", check_listen},
      {"port", check_integer},
      {"host", check_string},
      {"net", check_string},
      {"tls",
       [](const ConfigField& field, ConfigReport& report) {
         read_tls_block(field, report, TlsRole::clients);
       }},
      {"authorization", check_mqtt_authorization},
      {"authentication", check_mqtt_authorization},
      {"no_auth_user", check_string},
      {"ack_wait", duration_check("ack_wait")},
      {"ackwait", duration_check("ack_wait")},
      {"max_ack_pending", check_max_in_flight},
      {"max_pending", check_max_in_flight},
      {"max_inflight", check_max_in_flight},
      {"js_domain", check_string},
      {"stream_replicas", check_integer},
      {"consumer_replicas",
       [](const ConfigField& field, ConfigReport& report) {
         report.warn(field.value,
                     "invalid use of field \"" + field.key +
                         "\": consumer replicas setting ignored in this server version");
       }},
      {"consumer_memory_storage", check_bool},
      {"consumer_inactive_threshold", duration_check("consumer_inactive_threshold")},
      {"consumer_auto_cleanup", duration_check("consumer_inactive_threshold")},
      {"js_api_timeout", duration_check("js_api_timeout")},  // since 2.12
      {"api_timeout", duration_check("js_api_timeout")},
      {"reject_qos2_publish", check_bool},
      {"downgrade_qos2_subscribe", check_bool}};
  return kTable;
}

}  // namespace

void check_jetstream(const ConfigField& block, ConfigReport& report) {
  if (check_switch(block, jetstream_table(), report)) report.unsupported(block, kCoreServerOnly);
}

bool check_account_jetstream(const ConfigField& block, ConfigReport& report) {
  const bool enabled = check_switch(block, account_table(), report);
  if (enabled) report.unsupported(block, kCoreServerOnly);
  return enabled;
}

void check_feature_flags(const ConfigField& block, ConfigReport& report) {
  if (!block.value.is(Kind::map)) {
    return report.error(block.value,
                        "error parsing feature flags: unsupported type " + go_type(block.value));
  }
  for (const ConfigField& one : block.value.fields()) {
    if (one.value.is(Kind::boolean)) continue;
    return report.error(one.value,
                        "error parsing feature flag " + base::in_quotes(one.key) +
                            ": expected bool, got " + go_type(one.value));
  }
  report.unsupported(block, kCoreServerOnly);
}

void check_mqtt(const ConfigField& block, ConfigReport& report) {
  if (!block.value.is(Kind::map)) {
    return report.error(block.value, "Expected mqtt to be a map, got " + go_type(block.value));
  }
  check_fields(block.value, mqtt_table(), report, false);
  report.unsupported(block, "it is not served here");
}

}  // namespace broker
