// SPDX-License-Identifier: Apache-2.0

// The gateway block. Source: nats-server server/opts.go (parseGateway, parseGateways,
// validateGatewayOptions); error texts and positions checked on 2.9.10, 2.10.27 and 2.15.1
#include "base/text.h"
#include "broker/server/options_reader.h"
#include "broker/server/plain_fields.h"

#include <algorithm>

namespace broker {
namespace {

using nats::ConfigField;
using nats::ConfigValue;
using Kind = ConfigValue::Kind;

void report_type_mismatch(const ConfigValue& value,
                          const std::string& expected,
                          ConfigReport& report) {
  report.error(value,
               "interface conversion: interface {} is " + go_type(value) + ", not " + expected);
}

void read_url(const ConfigValue& value, RemoteCluster& remote, ConfigReport& report) {
  if (!value.is(Kind::text)) return report_type_mismatch(value, "string", report);
  auto url = read_server_url(base::trim(value.as_text()));
  if (url) {
    remote.urls.push_back(*std::move(url));
  } else {
    report.error(value, "error parsing gateway url [\"" + value.as_text() + "\"]");
  }
}

void read_urls(const ConfigValue& list, RemoteCluster& remote, ConfigReport& report) {
  if (!list.is(Kind::list)) return report_type_mismatch(list, "[]interface {}", report);
  remote.urls.clear();
  std::vector<std::string> seen;
  for (const ConfigValue& item : list.items()) {
    const bool is_text = item.is(Kind::text);
    if (is_text && std::ranges::contains(seen, item.as_text())) {
      report.warn(
          item,
          "invalid use of field \"" + item.as_text() + "\": Duplicate gateway entry detected");
      continue;
    }
    if (is_text) seen.push_back(item.as_text());
    read_url(item, remote, report);
  }
}

// Both sides of a gateway connection must present certificates.
TlsSettings read_gateway_tls(const ConfigField& field, ConfigReport& report) {
  TlsSettings settings = read_tls_block(field, report).settings;
  settings.verify = true;
  return settings;
}

void read_remotes(const ConfigField& field, GatewaySettings& gateway, ConfigReport& report) {
  if (!field.value.is(Kind::list)) {
    // Without a position, as in nats-server.
    report.errors.push_back("Expected gateways field to be an array, got " + go_type(field.value));
    return;
  }

  gateway.remotes.clear();
  for (const ConfigValue& item : field.value.items()) {
    if (!item.is(Kind::map)) {
      report.error(item, "Expected gateway entry to be a map/struct, got " + go_value_text(item));
      continue;
    }
    RemoteCluster& remote = gateway.remotes.emplace_back();
    for (const ConfigField& each : item.fields()) {
      const std::string key = base::lower(each.key);
      if (key == "name") {
        remote.name = report.text(each).value_or("");
      } else if (key == "url") {
        read_url(each.value, remote, report);
      } else if (key == "urls") {
        read_urls(each.value, remote, report);
      } else if (key == "tls") {
        remote.tls = read_gateway_tls(each, report);
      } else {
        report.unknown(each);
      }
    }
  }
}

// authorization { user, password, timeout }; supports a single user.
void read_gateway_authorization(const ConfigField& block,
                                GatewaySettings& gateway,
                                ConfigReport& report) {
  Options own;
  own.limits.auth_timeout = gateway.auth_timeout;
  apply_authorization(block, own, report);
  if (!own.auth.users.empty()) {
    report.error(block.value, "Gateway authorization does not allow multiple users");
  } else if (!own.auth.token.empty()) {
    report.error(block.value, "Gateway authorization does not support tokens");
  } else {
    gateway.user = own.auth.user;
    gateway.password = own.auth.password;
    gateway.auth_timeout = own.limits.auth_timeout;
  }
}

const PlainFields<GatewaySettings>& gateway_fields() {
  static const PlainFields<GatewaySettings> fields = {
      {"name", &GatewaySettings::name},
      {"host", &GatewaySettings::host},
      {"net", &GatewaySettings::host},
      {"port", &GatewaySettings::port},
      {"advertise", &GatewaySettings::advertise},
      {"connect_retries", &GatewaySettings::connect_retries},
      {"connect_backoff", &GatewaySettings::connect_backoff},
      {"reject_unknown", &GatewaySettings::reject_unknown},
      {"reject_unknown_cluster", &GatewaySettings::reject_unknown},
      {"write_deadline", &GatewaySettings::write_deadline}};
  return fields;
}

base::Error invalid_gateway(std::string what) {
  return {base::ErrorCode::invalid, std::move(what)};
}

}  // namespace

void apply_gateway(const ConfigField& block, Options& options, ConfigReport& report) {
  if (!block.value.is(Kind::map)) {
    report.error(block.value, "Expected gateway to be a map, got " + go_type(block.value));
    return;
  }

  GatewaySettings& gateway = options.gateway;
  for (const ConfigField& field : block.value.fields()) {
    const std::string key = base::lower(field.key);
    if (gateway_fields().read(key, field, gateway, report)) continue;
    if (key == "listen") {
      read_listen(field, gateway.host, gateway.port, report);
    } else if (key == "authorization") {
      read_gateway_authorization(field, gateway, report);
    } else if (key == "tls") {
      gateway.tls = read_gateway_tls(field, report);
    } else if (key == "gateways") {
      read_remotes(field, gateway, report);
    } else if (key == "write_timeout") {
      read_write_timeout(field, gateway.write_timeout, report);
    } else {
      report.unknown(field);
    }
  }
}

base::Result<void> validate_gateway(const Options& options) {
  const GatewaySettings& gateway = options.gateway;
  if (gateway.name.empty() && gateway.port == 0) return {};
  if (gateway.name.empty()) return invalid_gateway("gateway has no name");
  if (gateway.port == 0) {
    return invalid_gateway("gateway \"" + gateway.name +
                           "\" has no port specified (select -1 for random port)");
  }

  for (std::size_t i = 0; i < gateway.remotes.size(); ++i) {
    const RemoteCluster& remote = gateway.remotes[i];
    if (remote.name.empty())
      return invalid_gateway("gateway in the list " + std::to_string(i) + " has no name");
    if (remote.urls.empty()) return invalid_gateway("gateway \"" + remote.name + "\" has no URL");
  }

  if (!options.cluster.name.empty() && options.cluster.name != gateway.name)
    return invalid_gateway("cluster name conflicts between cluster and gateway definitions");
  return validate_advertise("gateway INFO with Gateway.Advertise", gateway.advertise);
}

GatewaySettings gateway_settings(const Options& options) {
  GatewaySettings settings = options.gateway;
  settings.ping_interval = std::min(nats::kGatewayPingInterval, options.limits.ping_interval);
  settings.ping_max = options.limits.ping_max;
  if (!settings.write_deadline) settings.write_deadline = options.limits.write_deadline;
  settings.connect_error_reports = options.cluster.connect_error_reports;
  settings.reconnect_error_reports = options.cluster.reconnect_error_reports;
  return settings;
}

}  // namespace broker
